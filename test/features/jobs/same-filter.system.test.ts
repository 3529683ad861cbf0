// System parts: none.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Instance, JobFilter, JobInput } from '../../../services/job-client/index.ts';
import { cancelOptions, listJobsOptions, retryOptions } from '../../../services/cli/commands/job/options.ts';
import { DoNotRetry, type Runner, TaskTracker } from '../../../services/task-tracker/index.ts';
import { typesOf } from '../../../shared/grpc/contract.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { storesFor } from '../../kit/sized.ts';

const without = (all: object, some: object): string[] => Object.keys(all).filter((name) => !(name in some));

it('retry and cancel have each filter of the list that can match their runs', () => {
  const [list, retry, cancel] = (
    ['AdminService/ListInstances', 'JobService/RetryJobs', 'JobService/CancelJobs'] as const
  ).map((name) => typesOf(name).request.fields) as [object, object, object];
  // These shape the page. A change goes to the owner of one group, and has its own names for the times.
  const other = ['time_from', 'time_before', 'with_jobs', 'node_groups', 'by_arrival', 'with_steps'];
  // An ended run is in no backoff, and a part runs again with its run. A live run has not failed.
  expect(without(list, retry).toSorted()).toEqual([...other, 'in_backoff', 'parent', 'with_parts'].toSorted());
  expect(without(list, cancel).toSorted()).toEqual([...other, 'cause', 'failure_state'].toSorted());
  expect(without(listJobsOptions, retryOptions)).toEqual(['inBackoff', 'parent', 'parts']);
  expect(without(listJobsOptions, cancelOptions)).toEqual(['cause', 'failure']);
});

const runners: Record<string, Runner> = {
  bill: ({ job }) => Promise.reject(new DoNotRetry(`declined ${job.taskId}`)),
  mail: () => Promise.reject(new DoNotRetry('bounced')),
  slow: () => systemClock.sleep(1_100).then(() => Promise.reject(new DoNotRetry('late'))),
  flaky: () => Promise.reject(new Error('again')),
  hold: ({ signal }) => systemClock.sleep(600_000, signal),
  split: ({ runParts }) => runParts('all', [{ name: 'part', type: 'unserved' }]).then(() => 'done'),
};
const tasksOf = (runs: readonly (Instance | null)[]): string[] => runs.map((run) => run?.job?.task_id ?? '').toSorted();
const flagsOf = (filter: object): string[] =>
  Object.entries(filter).flatMap(([field, value]: [string, unknown]) => {
    const names: Record<string, string> = {
      node_group: 'group',
      states: 'state',
      task_tracker: 'worker',
      in_payloads: 'payloads',
      failure_state: 'failure',
      with_parts: 'parts',
    };
    const flag = `--${names[field] ?? field.replace('time_', '').replaceAll('_', '-')}`;
    return value === true ? [flag] : [flag, String(value)];
  });

describe.each(storesFor('sqlite'))('one filter on %s', (store) => {
  const suite = new Suite();
  const workers: TaskTracker[] = [];
  beforeAll(() => suite.start(store));
  afterAll(async () => {
    await Promise.all(workers.map((worker) => worker.drain(0)));
    await suite.stop();
  });

  async function submitTo(node_group: string, jobs: Record<string, Partial<JobInput>>): Promise<void> {
    const worker = new TaskTracker({
      trackers: [suite.trackerAddress],
      nodeGroup: node_group,
      nodeId: `${node_group}-1`,
      runners,
      dataDir: false,
    });
    workers.push(worker);
    await worker.start();
    for (const [task_id, job] of Object.entries(jobs))
      await suite.client.submit({ task_id, node_group, ...job } as JobInput);
  }
  const listed = async (filter: JobFilter): Promise<string[]> => tasksOf((await suite.client.list(filter)).instances);
  const command = (...words: string[]) => lts(['job', ...words, '--target', suite.address]);
  const dryRun = async (verb: string, filter: object): Promise<unknown[]> =>
    JSON.parse((await command(verb, ...flagsOf(filter), '--dry-run', '-o', 'json')).out) as unknown[];

  it('retries what it lists', async () => {
    const { client } = suite;
    const node_group = 'ended';
    await submitTo(node_group, {
      a: { type: 'bill', limit_key: 'acme', payload: 'red' },
      b: { type: 'bill', limit_key: 'zeta', title: 'Red alert' },
      c: { type: 'mail', limit_key: 'acme' },
      d: { type: 'slow' },
    });
    await eventually(async () => (await listed({ node_group, states: ['FAILED'] })).length === 4);
    const lastEnd = (await client.get({ node_group, task_id: 'd' })).ended_at;
    const cases: [JobFilter, string][] = [
      [{ limit_key: 'acme' }, 'ac'],
      [{ limit_key: 'acme', type: 'mail' }, 'c'],
      [{ limit_key: 'nobody' }, ''],
      [{ task_id: 'b' }, 'b'],
      [{ text: 'red' }, 'b'],
      [{ text: 'red', in_payloads: true }, 'ab'],
      [{ text: 'declined' }, 'ab'],
      [{ min_duration: '1s' }, 'd'],
      [{ failure_state: 'OPEN' }, 'abcd'],
      [{ failure_state: 'REPAIRED' }, ''],
      [{ task_tracker: 'another' }, ''],
      [{ time_from: lastEnd }, 'd'],
      [{ time_before: lastEnd }, 'abc'],
    ];
    for (const [fields, tasks] of cases) {
      const filter = { node_group, ...fields };
      const { jobs } = await client.retry({ ...filter, dry_run: true } as never);
      const ofCommand = (await dryRun('retry', filter)) as typeof jobs;
      const found = [
        await listed(filter),
        ...[jobs, ofCommand].map((each) => tasksOf(each.map((job) => job.instance))),
      ];
      expect([fields, ...found.map((each) => each.join(''))]).toEqual([fields, tasks, tasks, tasks]);
    }
    await client.retry({ node_group, limit_key: 'acme' });
    expect(await listed({ node_group })).toEqual(['a', 'a', 'b', 'c', 'c', 'd']);
  });

  it('cancels what it lists', async () => {
    const { client } = suite;
    const node_group = 'live';
    await client.limits.setGroup({ node_group, key_max_running: 1 });
    await submitTo(node_group, {
      a: { type: 'hold', limit_key: 'acme', payload: 'red' },
      b: { type: 'hold', limit_key: 'acme', title: 'Red alert' },
      c: { type: 'bill', limit_key: 'zeta', delay: '1h' },
      d: { type: 'flaky', max_retry_times: 1, retry_policy: { delay: '5h' } },
      e: { type: 'split' },
    });
    await eventually(async () => (await listed({ node_group, in_backoff: true })).length === 1);
    await eventually(async () => (await listed({ node_group, type: 'unserved', with_parts: true })).length === 1);
    const parent = (await client.get({ node_group, task_id: 'e' })).instance_id;
    const cases: [JobFilter, string][] = [
      [{ type: 'unserved' }, ''],
      [{ type: 'unserved', with_parts: true }, 'part'],
      [{ parent }, 'part'],
      [{ limit_key: 'acme' }, 'ab'],
      [{ limit_key: 'acme', states: ['WAITING'] }, 'b'],
      [{ task_id: 'c', limit_key: 'zeta' }, 'c'],
      [{ task_id: 'c', limit_key: 'acme' }, ''],
      [{ text: 'red' }, 'b'],
      [{ text: 'red', in_payloads: true }, 'ab'],
      [{ in_backoff: true }, 'd'],
      [{ type: 'hold', task_tracker: 'live-1' }, 'a'],
      [{ min_duration: '1h' }, ''],
      [{ type: 'hold', time_before: Date.now() + 60_000 }, 'a'],
      [{ type: 'bill', time_from: Date.now() + 60_000 }, 'c'],
    ];
    for (const [fields, tasks] of cases) {
      const filter = { node_group, ...fields };
      const found = [await listed(filter), tasksOf((await dryRun('cancel', filter)) as Instance[])];
      expect([fields, ...found.map((each) => each.join(''))]).toEqual([fields, tasks, tasks]);
    }

    const live: JobFilter = { node_group, states: ['WAITING', 'READY', 'EXECUTING'], with_parts: true };
    expect((await client.cancel({ node_group, task_id: 'c', limit_key: 'acme' })).instance_count).toBe(0);
    expect((await client.cancel({ node_group, limit_key: 'acme' })).instance_count).toBe(2);
    expect(await listed(live)).toEqual(['c', 'd', 'e', 'part']);
    // A part ends with its run.
    await command('cancel', '--group', node_group, '--all');
    await eventually(async () => (await listed(live)).length === 0);
  });

  it('refuses a filter that would select all by mistake', async () => {
    const { client } = suite;
    const mistakes = [{}, { limit_key: undefined }, { limit_key: '' }, { in_payloads: true }, { limitKey: 'acme' }];
    for (const fields of [
      ...mistakes,
      { in_backoff: false },
      { type: 'bill', text: '' },
      { type: 'bill', instance_id: undefined },
    ]) {
      const filter = { node_group: 'any', ...fields } as never;
      await expect(client.cancel(filter)).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
      await expect(client.retry(filter)).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
    }
    for (const verb of ['cancel', 'retry'])
      for (const flags of [['--limit-key', ''], ['--text', ''], ['--payloads'], ['--min-duration', '0s']])
        expect([flags, (await command(verb, '--group', 'any', ...flags)).code]).toEqual([flags, 2]);
  });
});
