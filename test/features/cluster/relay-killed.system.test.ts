// System parts: postgres.
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized } from '../../kit/sized.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

it('a worker behind gateways runs each job once, while they and the owner fail under load', async () => {
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres', graceMs: 300_000 });
  const load = new Load(cluster);
  const gateways = new Map<string, ServiceProcess>();
  onTestFinished(async () => {
    await load.close();
    for (const gateway of gateways.values()) gateway.kill();
    await cluster.stop();
  });
  const startGateway = (address: string): Promise<string> => {
    const words = [
      '--listen',
      address,
      '--trackers',
      cluster.addresses.join(),
      '--data-dir',
      join(cluster.folder, 'g'),
    ];
    const gateway = new ServiceProcess(['job-client', ...words]);
    gateways.set(address, gateway);
    return gateway.address();
  };
  const addresses = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
  await Promise.all(addresses.map(startGateway));
  const worker = await cluster.startWorker('w1', { workThreads: 64, trackers: addresses });
  const addressesIn = (event: string): string[] => worker.logged(event).map(({ address }) => String(address));
  const workGoesOn = async (): Promise<void> => {
    const id = await load.submitted();
    await eventually(() => load.results.has(id), { what: 'a new job has ended' });
  };
  const gate = cluster.gate();
  load.receive();
  await load.submitted({ task_id: 'long', type: 'hold', payload: gate.path });
  load.start(sized(40, 100), () => ({ type: 'slow', payload: '100' }));
  await eventually(() => cluster.witness.ends().length > 20);

  for (const fault of ['kill', 'stop', 'pause'] as const) {
    const address = addressesIn('stream.connected').at(-1) ?? '';
    const gateway = gateways.get(address) as ServiceProcess;
    await gateway[fault]();
    await workGoesOn();
    gateway.kill();
    await gateway.exited();

    const owner = await cluster.owner();
    await owner.process[fault]();
    await workGoesOn();
    await owner.kill();
    if (sized(true, false)) break;
    await Promise.all([startGateway(address), owner.start()]);
    await cluster.evenly();
    await workGoesOn();
  }

  gate.open();
  expect(await conclude(cluster, load, { wanted: ({ attempt }) => attempt > 1 })).toEqual([]);
  expect(load.failures).toEqual([]);
  const started = cluster.witness.starts().map(({ id }) => id);
  expect(started.toSorted()).toEqual(load.acked.map(({ instance_id: id }) => id ?? '').toSorted());
  expect(new Set([...addressesIn('stream.connected'), ...addressesIn('stream.lost')])).toEqual(new Set(addresses));
});
