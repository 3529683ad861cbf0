// System parts: none.
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

it('drain() reports the results that no tracker has taken', async (test) => {
  const { folder, start } = ownServices(test);
  const tracker = start('job-tracker --listen 127.0.0.1:0');
  const trackers = [await tracker.address()];
  const client = new JobClient({ trackers, submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  const startJob = async (nodeGroup: string, dataDir: string | false, deliverMs: number) => {
    const warnings: string[] = [];
    const ignore = (): void => undefined;
    const warn = (...line: unknown[]): void => void warnings.push(JSON.stringify(line));
    const log = { debug: ignore, info: ignore, warn, error: warn };
    let finish: (() => void) | undefined;
    const runners = (): Promise<void> => new Promise((resolve) => (finish = resolve));
    const worker = new TaskTracker({ trackers, nodeGroup, runners, dataDir, deliverMs, log });
    test.onTestFinished(() => worker.drain(0));
    await worker.start();
    const { instance_id: instanceId } = await client.submit({ task_id: 'a', node_group: nodeGroup });
    await eventually(() => finish !== undefined);
    const drain = async (): Promise<unknown[]> => {
      finish?.();
      await worker.drain();
      return [worker.undelivered, warnings.filter((line) => line.includes('result.undelivered')).length];
    };
    return { instanceId, drain };
  };
  const [delivered, stored, dropped] = await Promise.all([
    startJob('delivered', false, 60_000),
    startJob('stored', join(folder, 'worker'), 100),
    startJob('dropped', false, 100),
  ]);
  expect(await delivered.drain()).toEqual([[], 0]);
  tracker.kill();
  await tracker.exited();
  expect(await stored.drain()).toEqual([[{ instanceId: stored.instanceId, attempt: 1, isStored: true }], 1]);
  expect(await dropped.drain()).toEqual([[{ instanceId: dropped.instanceId, attempt: 1, isStored: false }], 1]);
});
