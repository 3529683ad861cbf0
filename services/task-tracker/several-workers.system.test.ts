import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../test/kit/eventually.ts';
import { type FakeTrackerForWorkers, taskOf } from '../../test/kit/fake-tracker-for-workers.ts';
import { cleanUp, fakeTracker, folder, startWorker } from '../../test/kit/worker.ts';
import { TaskTracker } from './index.ts';

afterEach(cleanUp);

/** Threads of this process, by the system's word. */
const threads = (): number => readdirSync('/proc/self/task').length;

/** How a task ends that is sent now. */
async function outcomeOn(tracker: FakeTrackerForWorkers): Promise<string | undefined> {
  const before = tracker.results.length;
  tracker.session.tasks([taskOf({})]);
  await eventually(() => tracker.results.length > before);
  return tracker.results[before]?.outcome;
}

describe('several workers of one process', () => {
  it.runIf(process.platform === 'linux')('share one stream thread', async () => {
    await startWorker(await fakeTracker(), () => undefined);
    const before = threads();
    for (const nodeGroup of ['a', 'b', 'c']) await startWorker(await fakeTracker(), () => undefined, { nodeGroup });
    expect(threads()).toBe(before);
  });

  it('of one group have an id and a folder each, and create no further folders while they look for them', async () => {
    const dataDir = folder();
    const many = Array.from(
      { length: 20 },
      () => new TaskTracker({ trackers: ['127.0.0.1:1'], nodeGroup: 'many', runners: () => undefined, dataDir }),
    );
    await Promise.all(many.map((worker) => worker.start()));
    expect(readdirSync(join(dataDir, 'task-tracker/many')).toSorted()).toEqual(
      many.map(({ nodeId }) => nodeId).toSorted(),
    );
    await Promise.all(many.map((worker) => worker.drain(0)));
  });

  it('never start when they are stopped before they have started', async () => {
    const worker = new TaskTracker({
      trackers: ['127.0.0.1:1'],
      nodeGroup: 'g',
      runners: () => undefined,
      dataDir: folder(),
    });
    await worker.drain();
    await expect(worker.start()).rejects.toMatchObject({ reason: 'CANCELLED' });
  });

  it('shut down on a signal, also those that have not started yet', async () => {
    const code = `import { TaskTracker } from ${JSON.stringify(new URL('index.js', import.meta.url).href)};
      const worker = (nodeGroup) => new TaskTracker({ trackers: ['127.0.0.1:1'], nodeGroup, runners: './runners.mjs', dataDir: '.' });
      const first = worker('a');
      const running = [first.run()];
      while (first.nodeId === '') await new Promise((resolve) => setImmediate(resolve));
      running.push(worker('b').run(), worker('c').run());
      process.kill(process.pid, 'SIGTERM');
      await Promise.all(running);`;
    const cwd = folder();
    writeFileSync(join(cwd, 'runners.mjs'), 'export const runners = { x: () => 1 };');
    const child = spawn(process.execPath, ['--input-type=module', '-e', code], {
      cwd,
      stdio: 'inherit',
      timeout: 180_000,
      killSignal: 'SIGKILL',
    });
    expect(await once(child, 'exit')).toEqual([0, null]);
  });

  it('start and stop independently, and one that starts after all others have stopped works', async () => {
    const [first, second, third] = [await fakeTracker(), await fakeTracker(), await fakeTracker()];
    const a = await startWorker(first, () => undefined, { nodeGroup: 'a' });
    const b = await startWorker(second, () => undefined, { nodeGroup: 'b' });
    await a.drain();
    expect(await outcomeOn(second)).toBe('ATTEMPT_OUTCOME_SUCCESS');
    await b.drain();
    await startWorker(third, () => undefined, { nodeGroup: 'c' });
    expect(await outcomeOn(third)).toBe('ATTEMPT_OUTCOME_SUCCESS');
  });

  it('are not disturbed by a worker whose data folder cannot be used', async () => {
    const tracker = await fakeTracker();
    await startWorker(tracker, () => undefined);
    await expect(
      startWorker(await fakeTracker(), () => undefined, { nodeGroup: 'b', dataDir: '/dev/null' }),
    ).rejects.toMatchObject({ reason: 'STORE_FAILED' });
    expect(await outcomeOn(tracker)).toBe('ATTEMPT_OUTCOME_SUCCESS');
  });
});
