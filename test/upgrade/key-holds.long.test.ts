/** The holds of runs on their keys, beside a JobTracker of 0.24.0 that does not know them. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { CancelledRun, withStepElsewhere } from '../features/keys/cancelled-run.js';
import { key, RetryingRun, run } from '../features/keys/retrying-run.js';
import { eventually } from '../kit/eventually.js';
import { startPostgres } from '../kit/postgres.js';
import { ZooKeeperServer } from '../kit/zookeeper.js';
import { buildRelease } from './build-release.js';
import { siteIn, startTracker } from './old-trackers.js';
import { Release } from './release.js';

const previous = new Release(buildRelease('2c11fb1c'));
const current = new Release();

interface MixedCluster {
  client: JobClient;
  trackers: string[];
  /** Stops the new tracker, so that the old one takes over. */
  moveToOld: () => Promise<void>;
  /** Starts a new tracker, and waits until it has taken over. */
  moveToNew: () => Promise<unknown>;
}

/** Starts a tracker of each release. The new one owns the groups. */
async function startMixed(store: string): Promise<MixedCluster> {
  const zookeeper = await ZooKeeperServer.start();
  onTestFinished(() => zookeeper.stop());
  const options = ['--zookeeper', zookeeper.connect];
  if (store === 'postgres') {
    const postgres = await startPostgres();
    onTestFinished(() => postgres.stop());
    options.push('--store', 'postgres', '--postgres-url', postgres.url);
  }
  const site = siteIn(mkdtempSync(join(tmpdir(), 'lts-key-holds-')), ...options);
  const oldAddress = await startTracker(previous, site, 'old').address();
  const takeOver = async (): Promise<ReturnType<typeof startTracker>> => {
    const tracker = startTracker(current, site, 'new');
    await tracker.address();
    await eventually(() => current.json('node', 'drain', 'old', '--target', oldAddress));
    await tracker.says('owner.taken');
    return tracker;
  };
  const newTracker = await takeOver();
  const trackers = [oldAddress, await newTracker.address()];
  const client = new JobClient({ trackers, submitTimeout: 180_000 });
  onTestFinished(() => client.close());
  const moveToOld = async (): Promise<void> => {
    await current.json('node', 'undrain', 'old', '--target', oldAddress);
    await newTracker.stop();
  };
  return { client, trackers, moveToOld, moveToNew: takeOver };
}

describe.each(['sqlite', 'postgres'])('on %s', (store) => {
  it('a tracker of 0.24.0 works on beside a hold, and the next new one ends it', async () => {
    const { client, trackers, moveToOld, moveToNew } = await startMixed(store);
    const scene = new CancelledRun(client, trackers);
    const worker = await scene.startShopWorker();
    await scene.startSlowWorker();
    await scene.begin(withStepElsewhere);
    await scene.submitNext();
    await scene.cancel();
    await worker.drain();
    await scene.startShopWorker();
    await scene.probe();
    expect(scene.effects).toEqual(['step began', 'next job waits for the run']);

    const runKeyed = (task_id: string): Promise<unknown> => client.run({ ...key, type: 'probe', task_id });
    await moveToOld();
    scene.endStep();
    expect(await runKeyed('under-old')).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED' });

    await moveToNew();
    expect(await runKeyed('under-new')).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED' });
    expect(scene.effects.slice(2).toSorted()).toEqual(['next job', 'step ended']);
  });

  it('a new tracker ends the hold of a run whose retry a tracker of 0.24.0 has started', async () => {
    const { client, trackers, moveToOld, moveToNew } = await startMixed(store);
    const scene = new RetryingRun(client);
    await scene.startWorker(trackers);
    await scene.begin();
    await scene.untilBackoff();

    await moveToOld();
    await eventually(() => client.runNow(run));
    await eventually(() => scene.effects.includes('attempt 2'));
    await moveToNew();
    await scene.submitNext();
    expect(await scene.playToEnd()).toEqual(['attempt 1', 'part began', 'attempt 2', 'part ended', 'next job']);
  });
});
