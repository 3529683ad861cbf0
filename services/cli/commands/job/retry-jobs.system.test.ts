import { isDeepStrictEqual } from 'node:util';
import type { Server } from '@grpc/grpc-js';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { contract } from '../../../../shared/grpc/contract.ts';
import type { CancelJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/CancelJobsRequest.ts';
import type { Instance } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { createHandlers } from '../../../../shared/grpc/handlers.ts';
import { createServer, listen, shutDown } from '../../../../shared/grpc/listen.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { type Ended, lts } from '../../../../test/kit/lts.ts';

let server: Server;
let target: string;
let skipped = 0;
let instances: Instance[] = [];
let requests: object[] = [];

beforeAll(async () => {
  const handlers = createHandlers(silentLogger);
  const record = handlers.unary((request: object) => (requests.push(request), {}));
  server = createServer();
  server.addService(contract.JobService.service, {
    ChangeWorkflow: record,
    RetryJobs: handlers.unary((request: RetryJobsRequest__Output) => {
      requests.push(request);
      return { jobs: instances.map((instance) => ({ instance })), skipped };
    }),
    CancelJobs: handlers.unary((request: CancelJobsRequest__Output) => {
      requests.push(request);
      return { instances };
    }),
  });
  server.addService(contract.ScheduleService.service, { TriggerSchedule: record, TriggerOnNode: record });
  server.addService(contract.AdminService.service, {
    GetInstance: handlers.unary(() => ({ instance: { job: { node_group: 'g' } } })),
  });
  target = `127.0.0.1:${await listen(server, '127.0.0.1', 0)}`;
});

beforeEach(() => {
  requests = [];
  skipped = 0;
  instances = [];
});

afterAll(() => shutDown(server, 0));

const run = (...words: string[]): Promise<Ended> => lts(['job', ...words], { env: { LTS_TARGET: target } });

/** toMatchObject alone would let further fields pass. */
const isOnly =
  (wanted: object) =>
  (value: unknown): boolean =>
    isDeepStrictEqual(value, wanted);

describe('lts job retry and cancel', () => {
  it.each([
    ['retry', '', '--group', 'g'],
    ['retry', '--group', 'g', '--state', ''],
    ['retry', '--group', 'g', '--type', 'bill', '--state', ''],
    ['cancel', '--group', 'g', '--state', ''],
  ])('never take an empty variable of a shell for all jobs: %s "%s" %s "%s" …', async (...words) => {
    expect(await run(...words)).toMatchObject({ code: 2, err: expect.stringContaining('is a shell variable unset') });
    expect(requests).toEqual([]);
  });

  it.each([
    ['cancel', '--due-from', '--due-before'],
    ['retry', '--ended-from', '--ended-before'],
    ['list', '--from', '--before'],
  ])('name the flags of swapped times: %s', async (name, from, before) => {
    expect(await run(name, '--group', 'g', from, '-1h', before, '-2h')).toMatchObject({
      code: 2,
      err: expect.stringContaining(`${from} -1h is not earlier than ${before} -2h`),
    });
    expect(requests).toEqual([]);
  });

  it('read states in any case', async () => {
    instances = [{ instance_id: 'i' }];
    expect(await run('cancel', '--group', 'g', '--state', 'ready', '--state', 'Waiting', '--dry-run')).toMatchObject({
      code: 0,
      err: '1 job matches, none was changed\n',
    });
    expect(requests).toMatchObject([{ states: ['INSTANCE_STATE_READY', 'INSTANCE_STATE_WAITING'] }]);
  });

  it.each(['cancel', 'retry'])('change nothing if two groups are given: %s', async (name) => {
    expect(await run(name, '--group', 'a', '--group', 'b', '--all')).toMatchObject({
      code: 2,
      err: expect.stringMatching(/--group takes one value.*give --group once/s),
    });
    expect(requests).toEqual([]);
  });

  it('omit from the JSON of a job what the answer does not have', async () => {
    const job = { task_id: 't', node_group: 'g', type: 'bill', priority: 3 };
    instances = [{ instance_id: 'i', job }];
    const [cancelled, retried] = await Promise.all(
      ['cancel', 'retry'].map((name) => run(name, '--group', 'g', '--all', '-o', 'json')),
    );
    expect(JSON.parse(cancelled?.out ?? '')).toMatchObject([{ instance_id: 'i', job: expect.toSatisfy(isOnly(job)) }]);
    expect(JSON.parse(retried?.out ?? '')).toMatchObject([{ instance: { job: expect.toSatisfy(isOnly(job)) } }]);
  });

  it('distinguish a task that has run since from one that does not exist', async () => {
    const words = ['retry', '--group', 'g', '--task-id', 't'];
    expect(await run(...words)).toMatchObject({
      code: 3,
      err: expect.stringContaining('group g has no matching job that ended as FAILED or LOST; check the group'),
    });
    skipped = 1;
    expect(await run(...words)).toMatchObject({ code: 0, err: expect.stringContaining('1 was skipped') });
  });
});

it.each(['schedule trigger --group g --task-id t', 'step retry 01a22c97-41e6-7000-9f81-ecd9429bf152 ship'])(
  'a server that knows no dry run gets no change from lts %s',
  async (line) => {
    const [words, env] = [line.split(' '), { LTS_TARGET: target }];
    expect((await lts([...words, '--dry-run'], { env })).err).toContain('UNSUPPORTED');
    expect(requests).toEqual([]);
    expect([(await lts(words, { env })).code, requests.length]).toEqual([0, 1]);
  },
);
