import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';

it('a plain job runs no code for durable steps, replay or reruns', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [
    join(packageRoot, 'dist/test/features/durable-steps/plain-job-files.js'),
  ]);
  const files = stdout.split('\n');
  expect(files).toContain('services/task-tracker/run/run-job.js');
  expect(files).toContain('services/job-tracker/core/complete/settle-attempt.js');
  const foreign =
    /\/(durable|job-tracker\/features\/durable-steps|parts|history|reruns)\/|journal|replay|batches|hook-mark|kept-ending|polled-parts/;
  expect(files.filter((file) => foreign.test(file))).toEqual([]);
});
