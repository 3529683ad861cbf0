import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

/** The option that trackers and gateways have until all callers use TLS. */
const both = '--accept-plain-text';
const loads: Load[] = [];
let gateway: ServiceProcess | undefined;
let cluster: Cluster;

afterEach(async () => {
  await Promise.all(loads.map((load) => load.close()));
  gateway?.kill();
  await cluster.stop();
});

it('a cluster under load changes from plain text to TLS and tokens without a failed submit or a job run twice', async () => {
  cluster = await Cluster.start({ trackers: 2 });
  const access = join(cluster.folder, 'access');
  const folderOf = (name: string): string => join(access, name);
  const gatewayAddress = `127.0.0.1:${await lastingPort()}`;
  const restartGateway = async (...more: string[]): Promise<void> => {
    await gateway?.stop();
    const own = ['--listen', gatewayAddress, '--node-id', 'gate', '--data-dir', join(cluster.folder, 'gateway')];
    gateway = new ServiceProcess(['job-client', ...own, '--zookeeper', cluster.zookeeper?.connect ?? '', ...more]);
    await gateway.address();
  };
  /** Applications that submit by the gateway and by the library. */
  const startLoads = (prefix: string, options: { access?: string } = {}): Load[] => {
    const made = [new Load(cluster, options), new Load(cluster, { ...options, gateway: gatewayAddress })];
    made.forEach((load, which) => {
      load.receive();
      let number = 0;
      load.start(50, () => ({ task_id: `${prefix}-${which}-${++number}` }));
    });
    loads.push(...made);
    return made;
  };
  const goesOn = async (): Promise<void> => {
    const counts = loads.map(({ acked }) => acked.length);
    const ran = cluster.witness.ends().length;
    await eventually(() => cluster.witness.ends().length > ran + 100);
    await eventually(() => loads.filter(({ acked }, i) => acked.length > (counts[i] ?? 0) + 20).length >= 2);
  };
  const warnings = async (tracker = cluster.trackers[0]): Promise<string[]> =>
    (await tracker?.admin.cluster())?.warnings.map(({ reason, message }) => `${reason} ${message}`) ?? [];

  await restartGateway();
  const old = [await cluster.startWorker('w1'), await cluster.startWorker('w2')];
  await cluster.workersConnected(2);
  const plain = startLoads('plain');
  await goesOn();
  expect(await warnings()).toEqual([]);

  await lts(['access', 'init', '--dir', access]);
  for (const tracker of cluster.trackers) {
    await tracker.restart(['--access', folderOf('tracker'), both], folderOf('admin'));
    await cluster.allKnown();
    await goesOn();
  }
  await eventually(async () => (await warnings()).some((text) => /^PLAIN_TEXT_OPEN .*: a, b, gate;/.test(text)));
  await restartGateway('--access', folderOf('gateway'), both);
  await goesOn();

  for (const [i, worker] of old.entries()) {
    await worker.stop();
    await cluster.startWorker(`w${i + 1}`, { env: { LTS_ACCESS: folderOf('worker') } });
    await cluster.workersConnected(2);
    await goesOn();
  }
  startLoads('tls', { access: folderOf('admin') });
  for (const load of plain) await load.close();
  await goesOn();

  await restartGateway('--access', folderOf('gateway'));
  for (const tracker of cluster.trackers) {
    await tracker.restart(['--access', folderOf('tracker')], folderOf('admin'));
    await cluster.allKnown();
    await goesOn();
  }
  await eventually(async () => (await warnings()).length === 0);
  const refused = await lts(['job', 'list', '--target', gatewayAddress]);
  expect(refused).toMatchObject({ code: 5, err: expect.stringContaining('--access') });

  for (const load of loads) await load.stop();
  expect(await conclude(cluster, loads[0] as Load)).toEqual([]);
  expect(loads.flatMap(({ failures }) => failures)).toEqual([]);
  const begun = cluster.witness.starts().map(({ id }) => id);
  expect(begun).toHaveLength(new Set(begun).size);
});
