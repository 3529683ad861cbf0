import { expect, test } from 'vitest';
import { bench, lastLine, positive } from './run-bench.ts';

test('throughput: every job runs once, and the last line carries the figures', async () => {
  const { code, stdout, stderr } = await bench([
    '--scenario',
    'throughput',
    '--jobs',
    '2000',
    '--rounds',
    '1',
    '--json',
  ]);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toEqual({
    scenario: 'throughput',
    store: 'sqlite',
    trackers: 1,
    groups: 1,
    jobs_per_s: positive,
    processor_us_per_job: positive,
    submit_to_start_ms: { p50: positive, p99: positive },
    fdatasync_ms: positive,
    lost: 0,
    duplicates: 0,
    peers: {},
  });
});

test('latency: one job at a time', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'latency', '--jobs', '30', '--rounds', '1', '--json']);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(lastLine(stdout)).toMatchObject({
    scenario: 'latency',
    submit_to_start_ms: { p50: positive, p99: positive },
    lost: 0,
    duplicates: 0,
  });
});

test('bad arguments end with code 2 before anything is started', async () => {
  const { code, stdout, stderr } = await bench(['--scenario', 'throughput', '--jobs', 'many']);
  expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
  expect(stderr).toContain('--jobs cannot be "many"');
});
