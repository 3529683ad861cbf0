import { expect, test } from 'vitest';
import { bench, lastLine, positive } from './run-bench.ts';

test('groups: a free slot is filled again, with many groups and with one', async () => {
  const { code, stdout, stderr } = await bench([
    '--scenario',
    'groups',
    '--part',
    'slots',
    '--groups',
    '8',
    '--jobs',
    '20000',
    '--json',
  ]);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const measured = { jobs_per_s: positive, slot_wait_ms: { p50: positive, p99: positive } };
  expect(lastLine(stdout)).toMatchObject({
    scenario: 'groups',
    groups: 8,
    many: measured,
    one: measured,
    p99_ratio: positive,
  });
});

test('groups: keyed jobs run once beside a blocked key and beside many keys, and a small tenant gets its turn', async () => {
  const sizes = ['--keyed-jobs', '3000', '--beside', '3000'];
  const { code, stdout, stderr } = await bench(['--scenario', 'groups', '--part', 'keys', ...sizes, '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const measured = { jobs_per_s: positive, processor_us: positive, rss_mb: positive, lost: 0, duplicates: 0 };
  expect(lastLine(stdout)).toMatchObject({
    scenario: 'groups',
    keys: {
      beside: 3_000,
      plain: measured,
      many_keys: { ...measured, rate_ratio: positive },
      one_key: { ...measured, rate_ratio: positive },
      beside_blocked_key: { ...measured, cost_ratio: positive },
      beside_other_keys: { ...measured, cost_ratio: positive },
      starts_before_small_tenant: expect.toSatisfy((starts: number) => starts > 0 && starts <= 32),
    },
  });
});

test('timers: every scheduled time runs once, while schedules are edited and many fall due at once', async () => {
  const { code, stdout, stderr } = await bench([
    '--scenario',
    'timers',
    '--schedules',
    '2000',
    '--minutes',
    '0.1',
    '--json',
  ]);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({
    scenario: 'timers',
    schedules: 2_000,
    fires_per_s: 7,
    lateness_ms: { p50: positive, p99: positive, max: positive },
    burst: 200,
    burst_s: positive,
    edits_per_s: positive,
    rss_mb: positive,
    startup_s: positive,
    lost: 0,
    duplicates: 0,
    unexpected: 0,
  });
});

test('waiting: jobs that wait, and the rate with and without them', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'waiting', '--jobs', '5000', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({
    scenario: 'waiting',
    jobs: 5_000,
    rss_mb: positive,
    startup_s: positive,
    submits_per_s_empty: positive,
    submits_per_s: positive,
    ratio: positive,
  });
});

test('workflows: how soon the next step begins', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'workflows', '--jobs', '3', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const times = [positive, positive];
  expect(lastLine(stdout)).toMatchObject({ runs: 3, plain_ms: times, step_ms: times, elsewhere_ms: times });
});

test('sleepers: what waiting costs, and that all workflows outlive their worker', async () => {
  const { code, stdout, stderr } = await bench([
    '--scenario',
    'sleepers',
    '--jobs',
    '200',
    '--minutes',
    '0.05',
    '--json',
  ]);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const cost = { worker_mb: positive, free_slots: positive };
  expect(lastLine(stdout)).toMatchObject({ workflows: 20, succeeded: 20, costs: [cost, cost, cost, cost] });
});

test.each(['java', 'go'])('%s: the worker and the stream run each job once', async (scenario) => {
  const { code, stdout, stderr } = await bench(['--scenario', scenario, '--jobs', '200', '--rounds', '1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({ workers: [{ rate: positive }, { rate: positive }] });
});

test('python: the library and Celery run each job once', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'python', '--jobs', '200', '--rounds', '1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({ systems: [{ rate: positive }, { rate: positive }] });
});

test('pollers: their rate and latency beside the stream, and submits beside idle polls', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'pollers', '--jobs', '100', '--rounds', '1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const way = { rate: positive, ms: positive };
  expect(lastLine(stdout)).toMatchObject({
    ways: [way, way, way],
    submits_alone: positive,
    submits_beside_polls: positive,
    refusal_ms: positive,
  });
});

test('batches: parts of a job type against plain parts', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'batches', '--jobs', '2000', '--rounds', '1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({ scenario: 'batches', parts: 2_000, typed_ratio: positive });
});

test('subtasks: parts of a run against as many plain jobs, and how soon jobs begin', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'subtasks', '--jobs', '5000', '--rounds', '1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const start = [positive, positive];
  expect(lastLine(stdout)).toMatchObject({
    scenario: 'subtasks',
    parts: 5_000,
    parts_per_s: positive,
    ratio: positive,
    results_per_s: positive,
    tracker_mb: positive,
    worker_mb: positive,
    start_ms: { idle: start, beside: start, elsewhere: start, shards: start },
  });
});

test('retention: the cost beside a tracker that deletes nothing, and the size alone', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'retention', '--minutes', '0.1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({
    jobs_per_s: positive,
    processor_ratio: positive,
    store_mb: [positive, positive],
  });
});

test.each(['sqlite', 'postgres'])('disk: a run on %s takes more room than its payload', async (store) => {
  const { code, stdout, stderr } = await bench(['--scenario', 'disk', '--store', store, '--jobs', '2000', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const above = (payload: number): unknown => expect.toSatisfy((bytes: number) => bytes > payload);
  expect(lastLine(stdout)).toMatchObject({ runs: 2_000, bytes_per_run: [above(100), above(2_048)] });
});

test('ceiling: a job of the application writes more WAL than one in bulk', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'ceiling', '--jobs', '2000', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const costs = { tracker_us: positive, commit_us: positive, wal_bytes: positive };
  const measured = lastLine(stdout) as Record<'bulk' | 'application', { wal_bytes: number }>;
  expect(measured).toMatchObject({ bulk: costs, keys: costs, application: costs });
  expect(measured.application.wal_bytes).toBeGreaterThan(measured.bulk.wal_bytes);
});
