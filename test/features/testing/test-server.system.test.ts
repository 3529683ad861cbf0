// System parts: none.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import Sqlite from 'better-sqlite3';
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';

type Json = Record<string, unknown>;

const start = Date.parse('2027-03-01T00:00:00Z');
const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];

const server = spawn(ltsLauncher(), ['test-server', '--now', '2027-03-01T00:00:00Z'], {
  stdio: ['pipe', 'pipe', 'inherit'],
});
const lines = createInterface({ input: server.stdout })[Symbol.asyncIterator]();
const nextLine = async (): Promise<Json> => JSON.parse((await lines.next()).value as string) as Json;
const { http, clock_file: clockFile } = (await nextLine()) as { http: string; clock_file: string };

const elapsedMs = (): number => Number(readFileSync(clockFile, 'utf8')) - start;

function control(request: object): Promise<Json> {
  server.stdin.write(`${JSON.stringify(request)}\n`);
  return nextLine();
}

async function call(method: string, request: object, signal?: AbortSignal): Promise<Json> {
  const reply = await fetch(`${http}/lts.v1.${method}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify(request),
    ...(signal && { signal }),
  });
  const text = await reply.text();
  if (!reply.ok) throw new Error(text);
  return JSON.parse(text) as Json;
}

const submit = async (job: object): Promise<Json> =>
  (await call('JobService/SubmitJob', { job: { node_group: 'shop', ...job } }))['result'] as Json;
const caller = { node_group: 'shop', node_id: 'w' };
const attemptOf = ({ instance_id, attempt, fencing_token }: Json): Json => ({
  ...caller,
  instance_id,
  attempt,
  fencing_token,
});
const realPause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 30));

/** Starts a worker that polls, and is slow between its calls. A runner returns the outcome. */
async function startWorker(run: (task: Json) => Promise<string> | string): Promise<void> {
  const stop = new AbortController();
  const poll = async (wait: number): Promise<void> => {
    const request = { ...caller, types: ['default', 'charge', 'ship', 'whole', 'part'], max_tasks: 1, wait };
    const { tasks = [] } = await call('TaskService/TakeTasks', request, stop.signal);
    for (const task of tasks as Json[])
      void Promise.resolve(run(task)).then(async (outcome) => {
        await realPause();
        await call('TaskService/EndTask', { ...attemptOf(task), outcome: `ATTEMPT_OUTCOME_${outcome}` });
      });
  };
  await poll(0);
  const polling = (async () => {
    while (!stop.signal.aborted) await realPause().then(() => poll(20_000));
  })().catch(() => undefined);
  onTestFinished(() => {
    stop.abort();
    return polling;
  });
}

beforeEach(() => control({ call: 'reset' }));
afterAll(() => void server.kill());

it('plays a delay of three days and two retries for a worker of another process', async () => {
  const times: number[] = [];
  await startWorker(() => (times.push(elapsedMs()) < 3 ? 'EXCEPTION' : 'SUCCESS'));
  await submit({ delay: '3d', max_retry_times: 2, retry_policy: { law: 'RETRY_LAW_FIXED', delay: 10 * minute } });

  expect(await control({ call: 'advance', by: '2d' })).toEqual({});
  expect(times).toEqual([]);
  expect(await control({ call: 'advance', to: start + 4 * day })).toEqual({});
  expect(times).toEqual([3 * day, 3 * day + 10 * minute, 3 * day + 20 * minute]);
});

it('begins again with an empty store and the first time', async () => {
  await submit({ delay: '3d' });
  await control({ call: 'advance', by: '1d' });
  await control({ call: 'reset' });

  expect(elapsedMs()).toBe(0);
  expect((await call('AdminService/ListInstances', { node_group: 'shop' }))['instances'] ?? []).toEqual([]);
});

it('ends a wait for a run in real time', async () => {
  const { instance_id } = await submit({ delay: '3d' });

  expect(await call('AdminService/PollRuns', { runs: [{ instance_id }], wait: 50 })).toEqual({});
  expect(await call('AdminService/GetInstance', { instance_id, wait: 50 })).toMatchObject({
    instance: { state: 'INSTANCE_STATE_WAITING' },
  });
});

it('coordinates a workflow', async () => {
  const steps: string[] = [];
  await startWorker(({ job }) => {
    steps.push(`${String((job as Json)['type'])} at ${elapsedMs()}`);
    return 'SUCCESS';
  });
  const workflow = {
    steps: [
      { name: 'a', job: { type: 'charge' } },
      { name: 'b', after: ['a'], job: { type: 'ship' } },
    ],
  };
  await submit({ delay: '1h', workflow });

  expect(await control({ call: 'advance', by: '2h' })).toEqual({});
  expect(steps).toEqual([`charge at ${hour}`, `ship at ${hour}`]);
});

it('moves the time while a run waits for its part, however often that is retried', async () => {
  const ends: string[] = [];
  await startWorker(async (task) => {
    if ((task['job'] as Json)['type'] === 'part') return Number(task['attempt']) <= 4 ? 'EXCEPTION' : 'SUCCESS';
    const parent = { instance_id: task['instance_id'], fencing_token: task['fencing_token'] };
    const retries = { max_retry_times: 4, retry_policy: { law: 'RETRY_LAW_FIXED', delay: hour } };
    const { instance_id } = await submit({ task_id: 'one', type: 'part', parent, ...retries });
    await call('TaskService/ExtendTask', { ...attemptOf(task), waiting: true });
    await eventually(async () => {
      const { instance } = await call('AdminService/GetInstance', { instance_id });
      return (instance as Json)['state'] === 'INSTANCE_STATE_SUCCEEDED';
    });
    ends.push(`attempt ${String(task['attempt'])} at ${elapsedMs()}`);
    return 'SUCCESS';
  });
  await submit({ type: 'whole' });

  expect(await control({ call: 'advance', by: '1d' })).toEqual({});
  expect(ends).toEqual([`attempt 1 at ${4 * hour}`]);
});

it('names a run that does not end, and lets no lease run out', async () => {
  let attempts = 0;
  await startWorker(() => new Promise(() => attempts++));
  const { instance_id: id } = await submit({});
  await submit({ node_group: 'other', task_id: 'tick', cron_expression: '* * * * * *' });
  await eventually(() => attempts === 1);

  expect(await control({ call: 'advance', by: '1d', busy_timeout_ms: 100 })).toEqual({
    error: {
      reason: 'DEADLINE_PASSED',
      message: expect.stringContaining(`run ${String(id)} of group shop is still at work`),
    },
  });
  expect(await control({ call: 'advance', by: '90s', while_running: true })).toEqual({});
  expect((await call('AdminService/GetInstance', { instance_id: id }))['instance']).toMatchObject({
    state: 'INSTANCE_STATE_EXECUTING',
    attempt: 1,
  });
});

it('counts the delay of a row in the outbox in its own time', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-shop-'));
  const shop = new Sqlite(join(folder, 'shop.db'));
  onTestFinished(async () => {
    await control({ call: 'reset' });
    rmSync(folder, { recursive: true });
  });
  shop.exec(execFileSync(ltsLauncher(), ['outbox', 'schema', 'sqlite'], { encoding: 'utf8' }));
  shop.exec(`INSERT INTO lts_submit (node_group, job) VALUES ('shop', '{"task_id":"of an earlier test"}')`);
  expect(await control({ call: 'reset', outbox: `sqlite:${shop.name}` })).toEqual({});
  const times: number[] = [];
  await startWorker(() => (times.push(elapsedMs()) > 0 ? 'SUCCESS' : 'FAILED'));
  await control({ call: 'advance', by: '1d' });

  shop.exec(`INSERT INTO lts_submit (node_group, job) VALUES ('shop', '{"delay":"3d"}')`);
  shop.close();
  expect(await control({ call: 'advance', by: '5d' })).toEqual({});
  expect(times).toEqual([4 * day]);
});

it.each([{ call: 'rewind' }, { call: 'advance' }, { call: 'advance', by: '3 weeks ago' }, { call: 'advance', to: 5 }])(
  'refuses %j and goes on',
  async (request) => {
    expect(await control(request)).toMatchObject({ error: { reason: 'INVALID_ARGUMENT' } });
    expect(await control({ call: 'settle' })).toEqual({});
  },
);

it('ends when its standard input closes, and leaves no file', async () => {
  server.stdin.end();
  expect(await once(server, 'exit')).toEqual([0, null]);
  expect(existsSync(clockFile)).toBe(false);
});
