/* A test of a runner must tell what the runner does in production. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { runOnce } from '../../../services/embedded/testing.ts';
import type { JobClient, JobInput } from '../../../services/job-client/index.ts';
import { played } from '../../kit/played.ts';
import { runners, uses } from './context-runners.ts';

const workers = [{ nodeGroup: 'g', runners: new URL('context-runners.js', import.meta.url) }];

it.each<[string, Partial<JobInput>]>([
  ['a plain job', { type: 'plain' }],
  ['a job with a key and a period', { type: 'plain', limit_key: 'k', data_period: { from: 1e12, until: 2e12 } }],
  ['a job in a thread', { type: 'thread', limit_key: 'k' }],
])('runOnce, testScheduler and the real scheduler agree on each member of the context of %s', async (_, fields) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-same-'));
  const [real, test] = [await Scheduler.start({ dataDir, workers }), await played({ workers })];
  onTestFinished(() => real.drain().then(() => rmSync(dataDir, { recursive: true })));
  const job = { task_id: 't', node_group: 'g', payload: 'data', ext_params: { a: 'b' }, ...fields };
  const on = async (client: JobClient): Promise<object> => JSON.parse((await client.run(job)).message) as object;
  const expected = await on(real.client);
  expect(Object.keys(expected)).toEqual(Object.keys(uses));
  expect([await on(test.client), JSON.parse((await runOnce(runners, job)).message)]).toEqual([expected, expected]);
});
