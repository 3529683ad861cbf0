/** The hold of a cancelled run on its key, beside a JobTracker of 0.24.0 that does not know it. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { CancelledRun, withStepElsewhere } from '../features/keys/cancelled-run.js';
import { eventually } from '../kit/eventually.js';
import { startPostgres } from '../kit/postgres.js';
import { ZooKeeperServer } from '../kit/zookeeper.js';
import { buildRelease } from './build-release.js';
import { siteIn, startTracker } from './old-trackers.js';
import { Release } from './release.js';

const previous = new Release(buildRelease('2c11fb1c'));
const current = new Release();

it.each(['sqlite', 'postgres'])(
  'on %s, a tracker of 0.24.0 works on beside a hold, and the next new one ends it',
  async (store) => {
    const zookeeper = await ZooKeeperServer.start();
    onTestFinished(() => zookeeper.stop());
    const options = ['--zookeeper', zookeeper.connect];
    if (store === 'postgres') {
      const postgres = await startPostgres();
      onTestFinished(() => postgres.stop());
      options.push('--store', 'postgres', '--postgres-url', postgres.url);
    }
    const site = siteIn(mkdtempSync(join(tmpdir(), 'lts-key-holds-')), ...options);
    const oldTracker = startTracker(previous, site, 'old');
    const oldAddress = await oldTracker.address();
    const newTracker = startTracker(current, site, 'new');
    const trackers = [oldAddress, await newTracker.address()];
    const client = new JobClient({ trackers, submitTimeout: 180_000 });
    onTestFinished(() => client.close());
    await eventually(() => current.json('node', 'drain', 'old', '--target', oldAddress));
    await newTracker.says('owner.taken');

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

    const runKeyed = (task_id: string): Promise<unknown> =>
      client.run({ node_group: 'shop', limit_key: 'customer', type: 'probe', task_id });
    await current.json('node', 'undrain', 'old', '--target', oldAddress);
    await newTracker.stop();
    scene.endStep();
    expect(await runKeyed('under-old')).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED' });

    const lastTracker = startTracker(current, site, 'new');
    await lastTracker.address();
    await eventually(() => current.json('node', 'drain', 'old', '--target', oldAddress));
    await lastTracker.says('owner.taken');
    expect(await runKeyed('under-new')).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED' });
    expect(scene.effects.slice(2).toSorted()).toEqual(['next job', 'step ended']);
  },
);
