import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create, toBinary } from '@bufbuild/protobuf';
import { AnySchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { grpcCallRunner } from '../../../services/task-tracker/built-in/grpc-call-runner.ts';
import { hostNetwork } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { Targets } from '../../../shared/calls/targets.ts';
import type { Runner } from '../../../services/task-tracker/run/runner.ts';
import type { GrpcCall } from '../../../shared/grpc/generated/lts/v1/GrpcCall.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { contextOf } from '../../kit/runner-context.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { PythonProgram } from '../../harness/protocol/python-program.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-calls-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const targets = new Targets(['127.0.0.1']);

/** Runs one attempt. `end` is what the runner returned or threw. */
async function attempt(runner: Runner, job: Job): Promise<{ end: unknown; lines: string[] }> {
  const context = contextOf(job);
  return { end: await Promise.resolve(runner(context)).catch((error: unknown) => error), lines: context.lines };
}

describe('a gRPC call to a Python server', () => {
  let server: PythonProgram;
  let address = '';
  beforeAll(async () => {
    // Debian's protoc comes without google/protobuf/any.proto.
    const imports = join(folder, 'imports.binpb');
    writeFileSync(
      imports,
      toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file: [AnySchema.file.proto] })),
    );
    const source = join(packageRoot, 'test/interop/python');
    execFileSync(systemPart('protoc'), [
      `-I${source}`,
      `--descriptor_set_in=${imports}`,
      `--python_out=${folder}`,
      'invoices.proto',
    ]);
    server = new PythonProgram(folder, 'invoices.py', []);
    address = `127.0.0.1:${await eventually(() => /^port (\d+)\n/m.exec(server.output)?.[1])}`;
  });
  afterAll(() => server.kill());

  const send = (payload: string, more: GrpcCall = {}): ReturnType<typeof attempt> =>
    attempt(grpcCallRunner(new Routes(targets, hostNetwork), systemClock), {
      payload,
      grpc_call: {
        address,
        method: 'billing.v1.Invoices/Send',
        plain_text: true,
        metadata: { authorization: 'Bearer letmein' },
        ...more,
      },
    });
  /** The receipt for this invoice, as Python writes it in JSON. */
  const receiptOf = async (id: string): Promise<unknown> =>
    JSON.parse(await eventually(() => new RegExp(`^sent (.*"${id}".*)\n`, 'm').exec(server.output)?.[1]));

  it.each([
    ['1', '{"invoiceId":1}'],
    ['2064875200729235458', '{"invoice_id":2064875200729235458}'],
    // JavaScript prints the nearest double with these digits, but its value ends in 456.
    ['2064875200729235500', '{"invoice_id":2064875200729235500}'],
    ['2', '{"invoiceId":2,"attachKind":"not imported"}'],
    ['3', '{"invoiceId":3,"extra":{"@type":"type.googleapis.com/google.protobuf.SourceContext","fileName":"g"}}'],
  ])('has the same JSON as Python for invoice %s: %s', async (id, payload) => {
    const result: unknown = JSON.parse(String((await send(payload)).end));
    expect(result).toMatchObject({ invoiceId: id, paymentState: 'paid' });
    expect(result).toEqual(await receiptOf(id));
  });

  it('leaves a long fraction a number where a field takes any JSON', async () => {
    const { end } = await send(
      '{"extra":{"@type":"type.googleapis.com/google.protobuf.Value","value":0.10000000000000001}}',
    );
    expect(JSON.parse(String(end))).toMatchObject({ attachment: { value: 0.1 } });
  });

  it('succeeds with the bytes of a response that has a type which nobody knows', async () => {
    const { end, lines } = await send('{"attachKind":"unknown"}');
    expect(Buffer.from(end as string, 'base64').toString()).toContain('other.v1.Unknown');
    expect(lines[0]).toMatch(/^warn the result is the response in base64/);
  });

  it('is not repeated for a response that is too large', async () => {
    expect((await send('{"attachKind":"huge"}')).end).toMatchObject({
      outcome: 'ATTEMPT_OUTCOME_FAILED',
      message: expect.stringContaining('larger than max'),
    });
  });

  it('names the cause when it cannot connect', async () => {
    // Either try ends at once, and the time is that of the further tries.
    const soon = { connect_timeout: 1_500 };
    const closedPort = await lastingPort();
    const [closed, withTls] = await Promise.all([
      send('', { ...soon, address: `127.0.0.1:${closedPort}` }),
      send('', { ...soon, plain_text: false }),
    ]);
    expect(String(closed.end)).toMatch(/cannot be reached: connect ECONNREFUSED 127\.0\.0\.1:\d+$/);
    expect(String(withTls.end)).toMatch(/cannot be reached with TLS: .*(SSL|TLS)/);
  });
});
