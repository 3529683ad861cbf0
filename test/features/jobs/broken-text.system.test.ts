// System parts: none.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import Database from 'better-sqlite3';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { rawContract } from '../../../shared/grpc/contract.ts';
import { eventually } from '../../kit/eventually.ts';
import { cutText } from '../../kit/real-names.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const mended = 'Vielen Dank für alles \ufffd';
const node_group = 'shop';
const texts = { title: cutText, ext_params: { preview: cutText } };

let folder: string;
let service: ServiceProcess;
let client: JobClient;
let url: string;

async function start(): Promise<void> {
  const ports = ['--listen', '--tracker-listen', '--http-listen', '--console-listen'].flatMap((flag) => [
    flag,
    '127.0.0.1:0',
  ]);
  service = new ServiceProcess(['standalone', ...ports], { LTS_DATA_DIR: folder });
  url = await eventually(() => /JSON API +(\S+)\n/.exec(service.output)?.[1]);
  client = new JobClient({ gateway: await service.address(), log: false });
}

async function stop(): Promise<void> {
  await client.close();
  await service.stop();
}

async function post(method: string, body: object): Promise<unknown> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  return (await fetch(`${url}/lts.v1.${method}`, request)).json();
}

async function submitBytes(job: Buffer): Promise<void> {
  const stub = new rawContract.JobService(await service.address(), credentials.createInsecure());
  await new Promise((resolve, reject) => {
    stub.SubmitJob({ job } as never, (error) => (error ? reject(error) : resolve(undefined)));
  }).finally(() => stub.close());
}

const poll = (): Promise<unknown> =>
  post('TaskService/TakeTasks', { node_group, node_id: 'python', types: ['default'], max_tasks: 10 });
const mendedJob = { job: { task_id: 'cut', title: mended, ext_params: { preview: mended } } };
const healthyJob = { job: { task_id: 'healthy' } };

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lts-broken-text-'));
  return start();
});
afterEach(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

it('a cut title and parameter are mended at the submit, over gRPC and JSON', async () => {
  await client.submit({ task_id: 'cut', node_group, ...texts });
  await post('JobService/SubmitJob', { job: { task_id: 'cut', node_group: 'other', ...texts } });
  for (const group of [node_group, 'other'])
    expect(await client.get({ task_id: 'cut', node_group: group })).toMatchObject(mendedJob);
  expect(await poll()).toMatchObject({ tasks: [mendedJob] });
});

it.each(['task_id', 'limit_key', 'request_id'])(
  'a cut %s is refused, also from a client without checks',
  async (field) => {
    const text = `${field} is not valid text`;
    const refusal = { code: 'invalid_argument', message: expect.stringContaining(text) };
    expect(await post('JobService/SubmitJob', { job: { node_group, [field]: cutText } })).toMatchObject(refusal);
    await expect(submitBytes(encodeJob({ task_id: 't', node_group, [field]: cutText }))).rejects.toThrow(text);
    await submitBytes(encodeJob({ task_id: 't', node_group, [field]: mended }));
    expect(await poll()).toMatchObject({ tasks: [{ job: { task_id: field === 'task_id' ? mended : 't' } }] });
  },
);

it('a job that was stored with a cut text spoils neither the poll nor its resend', async () => {
  const job = { task_id: 'cut', node_group, ...texts };
  const { instance_id } = await client.submit(job);
  await client.submit({ task_id: 'healthy', node_group });
  await stop();
  const store = new Database(join(folder, 'queue.db'));
  const asSent = encodeJob({ ...job, instance_id });
  store.prepare("UPDATE instance SET job = ? WHERE task_id = 'cut'").run(asSent);
  store.close();
  expect(asSent.includes(Buffer.from('eda0bd', 'hex'))).toBe(true);
  await start();
  expect(await client.submit({ ...job, instance_id })).toMatchObject({ outcome: 'SUBMIT_OUTCOME_ACCEPTED' });
  expect(await poll()).toMatchObject({ tasks: [mendedJob, healthyJob] });
});
