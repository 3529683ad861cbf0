import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { lts } from '../../kit/lts.ts';
import { sourcePath } from '../../harness/import/sources.ts';

it('prints the jobs of a dump without a server, with comments, a report and an exit code for what is left out', async () => {
  const { code, out, err } = await lts(['import', 'xxl-job', sourcePath('xxl-job.sql'), '--zone', 'GMT+08:00']);
  const { jobs } = parse(out) as { jobs: Record<string, unknown>[] };
  expect(jobs.map((job) => job['task_id'])).toEqual(['xxl-4', 'xxl-5', 'xxl-1', 'xxl-2', 'xxl-3']);
  expect(out).toMatch(/^# its alarm addresses are not taken.*\n(#.*\n)*- task_id: xxl-3$/m);
  expect(err).toMatch(/^LEFT_OUT +job 6 +its executor group 7 does not exist$/m);
  expect([code, err.split('\n').at(-2)]).toEqual([1, '0 taken, 5 changed, 1 left out']);
});
