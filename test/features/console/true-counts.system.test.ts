/** The calls behind the console give whole counts and true reasons. */
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { Office } from '../../harness/played/office.ts';
import { minuteMs } from '../../harness/played/stage.ts';

let office: Office;
beforeEach(async () => {
  office = await Office.open();
  onTestFinished(() => office.stage.close());
});

const g = { node_group: 'g' };
const names = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, at) => prefix + at);

async function submit(jobs: readonly { task_id: string; limit_key?: string; delay?: string }[]): Promise<void> {
  await office.stage.during(office.stage.client.submitMany(jobs.map((job) => ({ ...g, ...job }))));
}

async function fail(...tasks: string[]): Promise<void> {
  for (const task of tasks) office.failing.add(task);
  await submit(tasks.map((task_id) => ({ task_id })));
  await office.stage.advance(minuteMs);
}

it('finds an open failure behind newer ones that are dismissed', async () => {
  await fail('old');
  const from = office.now;
  await fail(...names('new', 32));
  await office.call('JobService/DismissFailures', { ...g, ended_from: from });
  const found = await office.call('StatisticsService/ListFailures', { max_runs: 30, open_first: true });
  expect(found).toMatchObject({ open: 1, causes: [{ open: 1, task_id: 'old' }] });
  expect(found.more_open).toBeUndefined();

  await fail(...names('newest', 31));
  const cut = await office.call('StatisticsService/ListFailures', { max_runs: 30, open_first: true });
  expect(cut).toMatchObject({ open: 30, more_open: true });
});

it('lists the key with the most jobs first, and counts all of them', async () => {
  await office.call('AdminService/SetGroupLimits', { ...g, limits: { paused: true } });
  await office.call('AdminService/SetKeyLimits', { ...g, limit_key: 'paused', limits: { paused: true } });
  await submit([
    ...names('k', 600).map((task_id) => ({ task_id, limit_key: task_id })),
    ...names('z', 1_500).map((task_id) => ({ task_id, limit_key: 'zeta 公司' })),
    ...names('p', 1_100).map((task_id) => ({ task_id, limit_key: 'paused' })),
  ]);
  const { keys, more } = await office.call('AdminService/ListKeys', g);
  const due = keys.slice(0, 3).map((key) => `${key.limit_key} ${key.held + key.ready}`);
  expect([due, more]).toEqual([['zeta 公司 1500', 'paused 1100', 'k0 1'], true]);
  const { instances } = await office.call('AdminService/ListInstances', { ...g, task_id: 'z7' });
  expect(instances[0]?.job?.limit_key).toBe('zeta 公司');

  await office.call('AdminService/SetGroupLimits', { ...g, limits: { paused: false, max_running: 1 } });
  await office.stage.advance(minuteMs);
  const { problems } = await office.call('AlertService/ListProblems', {});
  expect(problems.find(({ kind }) => kind === 'KEY_PAUSED')).toMatchObject({ subject: 'paused', count: 1_100 });
});

it('gives a group, its problem and its run the same reason to wait', async () => {
  const { nodes } = await office.call('AdminService/ListNodes', {});
  for (const { node_id } of nodes.filter(({ node_group }) => node_group === 'g'))
    await office.call('AdminService/DrainNode', { node_id });
  await submit([{ task_id: 'waits' }]);
  await office.stage.advance(minuteMs);
  const reasons = async (): Promise<unknown[]> => [
    (await office.call('AdminService/ListQueues', g)).queues[0]?.cause?.reason,
    (await office.call('AdminService/ExplainInstance', { ...g, task_id: 'waits' })).causes[0]?.reason,
  ];
  expect(await reasons()).toEqual(['WAIT_REASON_WORKERS_DRAINED', 'WAIT_REASON_WORKERS_DRAINED']);
  const { problems } = await office.call('AlertService/ListProblems', {});
  expect(problems.find(({ kind }) => kind === 'BACKLOG_OLD')?.values['reason']).toBe('WAIT_REASON_WORKERS_DRAINED');

  await office.call('AdminService/SetGroupLimits', { ...g, pause_for: minuteMs });
  expect(await reasons()).toEqual(['WAIT_REASON_PAUSED', 'WAIT_REASON_PAUSED']);
});

it('counts only the open failures of a problem, and once for two rules', async () => {
  for (const name of ['mail', 'chat'])
    await office.call('CatalogService/PutCatalogEntry', { name, value: { alert: { on: ['FAILED'] } } });
  const shown = async (): Promise<{ count: number; since: number }[]> =>
    (await office.call('AlertService/ListProblems', {})).problems.filter(({ kind }) => kind === 'FAILED');
  const dismiss = async (task_id: string): Promise<void> => {
    await office.call('JobService/DismissFailures', { ...g, task_id });
    await office.stage.advance(minuteMs);
  };
  await fail('a', 'b', 'c');
  expect(await shown()).toMatchObject([{ count: 3 }]);
  await dismiss('c');
  expect(await shown()).toMatchObject([{ count: 2, message: expect.stringContaining('2 runs') }]);
  for (const task of ['a', 'b']) await dismiss(task);
  expect(await shown()).toEqual([]);

  await office.stage.advance(6 * minuteMs);
  const before = office.now;
  await fail('d');
  const [again] = await shown();
  expect(again?.count).toBe(1);
  expect(again?.since).toBeGreaterThan(before);
});

it('pauses a key for a time, which neither a restart nor Run now cuts short', async () => {
  const key = { ...g, limit_key: 'acme' };
  await office.call('AdminService/SetKeyLimits', { ...key, pause_for: 60 * minuteMs });
  await office.call('AdminService/SetKeyLimits', { ...key, pause_for: 7 * minuteMs });
  const until = (await office.call('AdminService/ListKeys', g)).keys[0]?.paused_until ?? 0;
  expect(Math.round((until - office.now) / minuteMs)).toBe(7);
  await submit([
    { task_id: 'due', limit_key: 'acme' },
    { task_id: 'hurried', limit_key: 'acme', delay: '1d' },
    { task_id: 'other', limit_key: 'globex' },
  ]);
  const { instance } = await office.call('AdminService/GetInstance', { ...g, task_id: 'hurried' });
  const { causes } = await office.call('JobService/RunNow', { ...g, instance_id: instance?.instance_id ?? '' });
  expect(causes).toMatchObject([{ reason: 'WAIT_REASON_KEY_PAUSED', until }]);
  await office.stage.advance(minuteMs);
  await office.stage.restartTracker();
  await office.stage.advance(8 * minuteMs);
  const effects = office.bills.map(({ task, at }) => `${task} ${at > until ? 'after' : 'during'}`);
  expect(effects.toSorted()).toEqual(['due after', 'hurried after', 'other during']);
});

it('keeps a pause without an end when the key is also paused for a time', async () => {
  const key = { ...g, limit_key: 'acme' };
  await office.call('AdminService/SetKeyLimits', { ...key, limits: { paused: true } });
  await office.call('AdminService/SetKeyLimits', { ...key, pause_for: minuteMs });
  await submit([{ task_id: 'due', limit_key: 'acme' }]);
  await office.stage.advance(3 * minuteMs);
  expect(office.bills).toEqual([]);
});
