import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { checkHealth } from '../../../shared/grpc/health-client.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { readManifests } from '../../harness/deploy/deploy-files.ts';

interface Workload {
  template: { spec: { containers: { readinessProbe: { httpGet: { path: string } } }[] } };
}

/** The readiness probe, for which Kubernetes waits before it restarts the next tracker. */
const probed = readManifests()
  .filter(({ manifest }) => manifest.kind === 'StatefulSet' && manifest.metadata.name === 'job-tracker')
  .map(
    ({ manifest }) => (manifest.spec as unknown as Workload).template.spec.containers[0]?.readinessProbe.httpGet.path,
  )
  .join();

describe('the readiness of JobTrackers', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-ready-'));
  const trackers: ServiceProcess[] = [];
  const probes: string[] = [];
  let zookeeper: ZooKeeperServer;

  beforeAll(async () => {
    zookeeper = await ZooKeeperServer.start();
    for (const name of ['a', 'b']) {
      const probe = `127.0.0.1:${await lastingPort()}`;
      probes.push(probe);
      trackers.push(
        new ServiceProcess([
          ...['job-tracker', '--listen', '127.0.0.1:0', '--node-id', name, '--probe-listen', probe],
          ...['--data-dir', folder, '--zookeeper', zookeeper.connect],
        ]),
      );
    }
  });
  afterAll(async () => {
    for (const tracker of trackers) tracker.kill();
    await zookeeper.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('includes one that was drained by hand, which owns nothing', async () => {
    const addresses = await Promise.all(trackers.map((tracker) => tracker.address()));
    const asked = (service: string): Promise<string[]> =>
      Promise.all(addresses.map((address) => checkHealth(address, service, systemClock.now() + 60_000)));
    // A tracker listens before it has joined, and until then the other one is the last.
    for (const address of addresses) {
      const admin = new Admin(address);
      onTestFinished(() => admin.close());
      await eventually(async () => (await admin.cluster()).map?.trackers.length === 2, { what: 'both have joined' });
    }
    const owner = await eventually(async () => {
      const at = (await asked('lts.v1.JobService')).indexOf('SERVING');
      return at >= 0 && { name: 'ab'[at] ?? '', address: addresses[at] ?? '' };
    });
    const statuses = async (): Promise<string> =>
      (await Promise.all(probes.map(async (probe) => (await fetch(`http://${probe}${probed}`)).status)))
        .toSorted((a, b) => a - b)
        .join();
    expect((await asked('ready')).toSorted()).toEqual(['NOT_SERVING', 'SERVING']);
    await eventually(async () => (await statuses()) === '200,503');
    const drain = await lts(['node', 'drain', owner.name, '--target', owner.address]);
    expect([drain.code, drain.err]).toEqual([0, '']);
    await eventually(async () => (await asked('ready')).join() === 'SERVING,SERVING');
    await eventually(async () => (await statuses()) === '200,200');
    await eventually(
      async () => (await checkHealth(owner.address, 'lts.v1.JobService', systemClock.now() + 60_000)) === 'NOT_SERVING',
    );
    expect(await lts(['node', 'check', '--ready', '--target', owner.address])).toMatchObject({ code: 0 });
  });
});
