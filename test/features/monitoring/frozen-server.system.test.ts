// System parts: none.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { UnaryName } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite'));
afterAll(() => suite.stop());

type Call = (name: UnaryName, request: object, timeoutMs: number) => Promise<unknown>;

function byGrpc(address: string): Call {
  const client = openClient(Client, address);
  onTestFinished(() => client.close());
  return (name, request, ms) => answerOf((answer) => startCall(client, { name, request }, Date.now() + ms, answer));
}

function byHttp(address: string): Call {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' } };
  return async (name, request, ms) => {
    const options = { ...post, body: JSON.stringify(request), signal: AbortSignal.timeout(ms) };
    return (await fetch(`http://${address}/lts.v1.${name}`, options)).json();
  };
}

it.each([
  ['job-client', () => ['--trackers', suite.trackerAddress], byGrpc],
  ['console', () => ['--target', suite.address], byHttp],
])('a %s that was frozen drops the calls that were given up, and answers the others', async (group, flags, connect) => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-frozen-'));
  const server = new ServiceProcess([group, '--listen', '127.0.0.1:0', ...flags()], {}, undefined, folder);
  onTestFinished(async () => {
    server.kill();
    await server.exited();
    rmSync(folder, { recursive: true });
  });
  const call = connect(await server.address());
  const job = (task: string): object => ({ task_id: task, node_group: group });
  const submit = (task: string, ms: number): Promise<unknown> =>
    call('JobService/SubmitJob', { job: { ...job(task), replace_on_exist: true } }, ms);
  await submit('first', 120_000);

  server.pause();
  await Promise.allSettled([call('JobService/CancelJob', job('invoice'), 2_000), submit('price', 2_000)]);
  const ids = await Promise.all(['invoice', 'price'].map((task) => suite.submit(task, { node_group: group })));
  const patient = submit('patient', 120_000);
  server.resume();
  expect(await patient).toMatchObject({ result: { outcome: 'SUBMIT_OUTCOME_ACCEPTED' } });
  await server.stop();

  const runs = await Promise.all(ids.map((id) => suite.client.get({ instance_id: id })));
  expect(runs.map(stateOf)).toEqual(['READY', 'READY']);
});
