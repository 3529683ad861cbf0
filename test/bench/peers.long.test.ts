import { expect, test } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { bench, lastLine, positive } from './run-bench.ts';

test('throughput with --all-peers: each system with the calls in flight with which it is fastest', async () => {
  const inFlight = (text: string): Record<string, string> =>
    Object.fromEntries([...text.matchAll(/│ ([a-z][^│]*?) +│ (\d+) /g)].map(([, name, calls]) => [name, calls]));
  const peers = {
    'graphile-worker (as documented)': '2',
    'graphile-worker (large queue)': '4',
    'graphile-worker (default)': '4',
    bullmq: '8',
    'bullmq (synced)': '8',
  };
  const { code, stdout, stderr } = await bench([
    '--scenario',
    'throughput',
    '--jobs',
    '500',
    '--rounds',
    '1',
    '--all-peers',
    '--json',
  ]);
  expect(code === 0 ? code : stderr).toBe(0);
  expect(inFlight(stdout)).toEqual({ 'light-task-scheduler': '8', ...peers });
  const measured = {
    jobs_per_s: positive,
    submit_to_start_ms: { p50: positive, p99: positive },
    lost: 0,
    duplicates: 0,
  };
  expect(lastLine(stdout)).toMatchObject({
    ...measured,
    peers: Object.fromEntries(Object.keys(peers).map((name) => [name, measured])),
  });
});

test.each([
  ['application', [], ['bullmq (synced)', 'graphile-worker (as documented)']],
  ['steady', ['--rate', '200', '--warm-up', '100'], ['bullmq (synced)']],
  [
    'application',
    ['--store', 'postgres', '--delay', '1'],
    ['pg-boss', 'bullmq 6 (PostgreSQL)', 'light-task-scheduler, no delay'],
  ],
  ['results', ['--release', packageRoot], ['bullmq (synced)', 'light-task-scheduler, other release']],
  ['workers', [], ['bullmq (synced)', 'graphile-worker (same shape)']],
  [
    'throughput',
    ['--keys', '20', '--key-limit', '1'],
    ['light-task-scheduler, no key', 'graphile-worker (named queues)'],
  ],
  ['backlog', [], ['graphile-worker (large queue)', 'graphile-worker (as documented)', 'bullmq (synced)']],
])('%s with --peers: all systems do all jobs, and their processor time is measured', async (scenario, more, peers) => {
  const { code, stdout, stderr } = await bench([
    '--scenario',
    scenario,
    ...more,
    '--jobs',
    '600',
    '--rounds',
    '1',
    '--peers',
    '--json',
  ]);
  expect(code === 0 ? code : stderr).toBe(0);
  const measured = { jobs_per_s: positive, processor_us_per_job: positive, lost: 0, duplicates: 0 };
  expect(lastLine(stdout)).toMatchObject({
    ...measured,
    peers: Object.fromEntries(peers.map((name) => [name, measured])),
  });
});

test('go on PostgreSQL: River runs each job once, too', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'go', '--store', 'postgres', '--jobs', '200', '--json']);
  expect(code === 0 ? code : stderr).toBe(0);
  expect(lastLine(stdout)).toMatchObject({
    workers: ['Node.js', 'Go', 'River'].map((name) => ({ name, rate: positive })),
  });
});
