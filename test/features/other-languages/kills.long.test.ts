import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { pythonWorker } from '../../harness/libraries/programs.ts';

/** A service that comes back at its address after a kill. */
async function restartable(...words: string[]): Promise<{ address: string; killAndRestart: () => Promise<void> }> {
  const address = `127.0.0.1:${await lastingPort()}`;
  const start = (): ServiceProcess => new ServiceProcess([...words, '--listen', address]);
  let service = start();
  onTestFinished(() => service.kill());
  await service.address();
  const killAndRestart = async (): Promise<void> => {
    service.kill();
    await service.exited();
    service = start();
    await service.address();
  };
  return { address, killAndRestart };
}

it.each(['sqlite', 'postgres'] as const)(
  'on %s, each job of the Python worker runs once while gateways, consoles and owners are killed',
  async (store) => {
    const cluster = await Cluster.start({ trackers: 2, store });
    onTestFinished(() => cluster.stop());
    const startWay = async (name: string) => {
      const own = ['--trackers', cluster.addresses.join(), '--data-dir', join(cluster.folder, name)];
      const gateway = await restartable('job-client', ...own);
      return { gateway, pages: await restartable('console', '--target', gateway.address) };
    };
    const ways = [await startWay('one'), await startWay('two')];
    const client = new JobClient({ trackers: cluster.addresses, submitTimeout: 120_000 });
    onTestFinished(() => client.close());
    const names: string[] = [];
    const worker = pythonWorker({ client: { url: ways.map(({ pages }) => `http://${pages.address}`) }, group });
    const begun = (): string[] => Array.from(worker.output.matchAll(/^begun (\S+)$/gm), ([, name = '']) => name);

    /** Adds jobs, so that they outlast the faults on a machine of any speed, and waits until some begin. */
    const goesOn = async (what: string): Promise<void> => {
      const more = Array.from({ length: 125 }, (_, n) => `t${names.length + n}`);
      const before = begun().length;
      names.push(...more);
      await client.submitMany(more.map((task_id) => ({ task_id, node_group: group, type: 'takes', payload: '0.5' })));
      await eventually(() => begun().length > before + 20, { what });
    };
    const killOwner = async (): Promise<void> => {
      const owner = await cluster.ownerOf(group);
      await owner.kill();
      await goesOn('work goes on at the next owner');
      await owner.start();
    };
    const faults = ways.flatMap(({ gateway, pages }) => [gateway.killAndRestart, killOwner, pages.killAndRestart]);
    for (const fault of faults) {
      await goesOn('work goes on');
      await fault();
    }
    const succeeded = async (): Promise<number> =>
      (await client.list({ node_group: group, states: ['SUCCEEDED'], page_size: names.length })).instances.length;
    await eventually(async () => (await succeeded()) === names.length, { timeoutMs: 600_000, everyMs: 500 });
    // A job whose reply was lost has a second attempt, but its code has run only once.
    expect(begun().toSorted()).toEqual(names.toSorted());
  },
);
