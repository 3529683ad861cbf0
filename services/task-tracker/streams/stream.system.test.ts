import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../../test/kit/eventually.ts';
import { taskOf } from '../../../test/kit/fake-tracker-for-workers.ts';
import { cleanUp, fakeTracker, folder, startWorker } from '../../../test/kit/worker.ts';
import { stream } from '../index.ts';

afterEach(cleanUp);

it('ends a stream of a worker that shuts down so that it runs again elsewhere', async () => {
  const tracker = await fakeTracker();
  let processed = 0;
  const worker = await startWorker(tracker, {
    endless: stream({ fetch: () => [1], process: () => processed++, idle: 'wait' }),
  });
  tracker.session.tasks([taskOf({ type: 'endless' })]);
  await eventually(() => processed > 10);
  await worker.drain(0);
  expect(tracker.results).toMatchObject([
    {
      outcome: 'ATTEMPT_OUTCOME_INTERRUPTED',
      message: expect.stringMatching(/^the worker is shut down; \d+ processed, 0 failed$/),
    },
  ]);
});

it('reports failed items without the frames of the worker, also from a thread of its own', async () => {
  const file = join(folder(), 'runners.mjs');
  writeFileSync(
    file,
    `import { stream } from ${JSON.stringify(new URL('../index.js', import.meta.url).href)};
    const orders = [{ id: 7 }, { id: 8 }];
    const process = ({ id }) => { if (id === 7) throw new Error('no address'); };
    const run = stream({ fetch: () => orders.splice(0), process, key: ({ id }) => id });
    export const runners = { orders: { run, thread: true } };`,
  );
  const tracker = await fakeTracker();
  await startWorker(tracker, file);
  tracker.session.tasks([taskOf({ type: 'orders' })]);
  await eventually(() => tracker.results.length === 1 && tracker.session.lines.length === 1);
  expect(tracker.results).toMatchObject([
    { outcome: 'ATTEMPT_OUTCOME_EXCEPTION', message: 'Error: 1 processed, 1 failed\n7: Error: no address' },
  ]);
  expect(tracker.session.lines[0]?.text).toMatch(/^7: Error: no address\n +at process \(.*runners\.mjs:3:\d+\)$/);
});
