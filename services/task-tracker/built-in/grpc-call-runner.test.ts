import { type sendUnaryData, type ServerUnaryCall, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { contract } from '../../../shared/grpc/contract.ts';
import type { GrpcCall } from '../../../shared/grpc/generated/lts/v1/GrpcCall.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { createServer, listen } from '../../../shared/grpc/listen.ts';
import { addReflection } from '../../../shared/grpc/reflection.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { contextOf } from '../../../test/kit/runner-context.ts';
import { DoNotRetry, Outcome } from '../run/outcome.ts';
import { grpcCallRunner } from './grpc-call-runner.ts';
import { hostNetwork, type Network } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { Targets } from '../../../shared/calls/targets.ts';

const server = createServer();
const silent = createServer();
let address = '';
let silentAddress = '';
let calls: { request: unknown; metadata: Record<string, unknown> }[] = [];
let answer: (done: sendUnaryData<object>) => void;

/** Serves a method of the contract, as any other service would serve its own. */
const cancelJob = ({ request, metadata }: ServerUnaryCall<unknown, object>, done: sendUnaryData<object>): void => {
  calls.push({ request, metadata: metadata.getMap() });
  answer(done);
};

beforeAll(async () => {
  for (const each of [server, silent]) each.addService(contract.JobService.service, { cancelJob });
  addReflection(server, ['lts.v1.JobService', 'lts.v1.AdminService']);
  address = `127.0.0.1:${await listen(server, '127.0.0.1', 0)}`;
  silentAddress = `127.0.0.1:${await listen(silent, '127.0.0.1', 0)}`;
});
afterAll(() => {
  server.forceShutdown();
  silent.forceShutdown();
});
beforeEach(() => {
  calls = [];
  answer = (done) => done(null, { schedule_id: 's' });
});

const method = 'lts.v1.JobService/CancelJob';

async function call(grpcCall: GrpcCall, job: Job = {}, network: Network = hostNetwork): Promise<unknown> {
  const context = contextOf({ ...job, grpc_call: { method, plain_text: true, ...grpcCall } });
  try {
    return await grpcCallRunner(new Routes(new Targets(['127.0.0.1', '*.example']), network), systemClock)(context);
  } catch (error) {
    return error;
  }
}

describe('a gRPC call', () => {
  it('sends and returns JSON, by the reflection of the server', async () => {
    const payload = '{"taskId":"t","nodeGroup":"g"}';
    const result = await call({ address, metadata: { 'x-day': 'monday' } }, { payload });
    expect(JSON.parse(String(result))).toEqual({ scheduleId: 's' });
    expect(calls).toMatchObject([{ request: { task_id: 't', node_group: 'g' }, metadata: { 'x-day': 'monday' } }]);
    expect(calls[0]?.metadata['idempotency-key']).toMatch(/^[0-9a-f-]{36}$/);
  });

  it('names its shard to the server', async () => {
    await call({ address }, { payload: '{}', shard: { index: 1, count: 2, parameter: 'south' } });
    expect(calls.at(-1)?.metadata).toMatchObject({ 'job-shard-index': '1', 'job-shard-parameter': 'south' });
  });

  it('sends an encoded message to a server without reflection', async () => {
    const definition = contract.JobService.service['CancelJob'];
    const payload = definition?.requestSerialize({ task_id: 't' });
    const result = await call({ address: silentAddress }, { payload, content_type: 'application/protobuf' });
    expect(definition?.responseDeserialize(Buffer.from(String(result), 'base64'))).toMatchObject({
      schedule_id: 's',
    });
    expect(calls).toMatchObject([{ request: { task_id: 't' } }]);
    expect(await call({ address: silentAddress }, { payload: '{}' })).toMatchObject({
      message: expect.stringContaining('the server has no reflection'),
    });
  });

  it('fails for good or for now, by the code of the server', async () => {
    answer = (done) => done({ code: status.NOT_FOUND, details: 'no such job' });
    expect(await call({ address })).toEqual(Outcome.failed('NOT_FOUND: no such job'));
    answer = (done) => done({ code: status.UNAVAILABLE, details: 'later' });
    expect(await call({ address })).toMatchObject({ name: 'RunFailed', message: 'UNAVAILABLE: later' });
  });

  it('refuses a payload or a method that the server does not know', async () => {
    expect(await call({ address }, { payload: '{"day":1}' })).toMatchObject({
      message: expect.stringContaining('the payload is not a lts.v1.CancelJobRequest as JSON'),
    });
    expect(await call({ address, method: 'lts.v1.JobService/Pay' })).toMatchObject({
      message: 'service lts.v1.JobService has no method Pay',
    });
    expect(await call({ address, method: 'lts.v1.Bank/Pay' })).toBeInstanceOf(DoNotRetry);
    // Its messages come from files that need each other in several ways.
    expect(await call({ address, method: 'lts.v1.AdminService/ListNodes' })).toMatchObject({ outcome: /FAILED/ });
    expect(calls).toEqual([]);
  });

  it('goes only to allowed servers, by the addresses that were checked', async () => {
    const network = (found: string): Network => ({ ...hostNetwork, resolve: async () => [found] });
    const port = address.split(':')[1];
    expect(await call({ address: `inner.example:${port}` }, {}, network('127.0.0.1'))).toBe('{"scheduleId":"s"}');
    expect(await call({ address: `inner.example:${port}` }, {}, network('127.0.0.2'))).toMatchObject({
      message: expect.stringContaining('has the address 127.0.0.2, which is private'),
    });
    expect(await call({ address: `inner.test:${port}` }, {}, network('127.0.0.2'))).toMatchObject({
      message: expect.stringContaining('may not call inner.test'),
    });
  });

  // The last test: the server may still see the call after the end.
  it('gives up after its response timeout', async () => {
    answer = () => undefined;
    expect(await call({ address, response_timeout: 100 })).toMatchObject({
      message: expect.stringMatching(/^DEADLINE_EXCEEDED/),
    });
  });
});
