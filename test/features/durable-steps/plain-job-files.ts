/*
 * Prints the source files that run for each plain job, from its submit to its result, by V8 coverage of a test scheduler.
 * Usage: node dist/test/features/durable-steps/plain-job-files.js [FOLDER OF A BUILT RELEASE]
 */
import { Session } from 'node:inspector/promises';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Testing from '../../../services/embedded/testing.ts';
import { packageRoot } from '../../../shared/package-root.ts';

const jobs = 200;
const dist = `${pathToFileURL(resolve(process.argv[2] ?? packageRoot, 'dist')).href}/`;
const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true });
const { testScheduler } = (await import(`${dist}services/embedded/testing.js`)) as typeof Testing;
const lts = await testScheduler({ workers: { g: { default: () => 'done' } } });
await session.post('Profiler.takePreciseCoverage');
for (let job = 0; job < jobs; job++) await lts.client.run({ node_group: 'g', task_id: `job-${job}`, payload: 'x' });
const { result } = await session.post('Profiler.takePreciseCoverage');
await lts.close();
for (const { url, functions } of result)
  if (url.startsWith(dist) && functions.some(({ ranges }) => (ranges[0]?.count ?? 0) >= jobs))
    process.stdout.write(`${url.slice(dist.length)}\n`);
