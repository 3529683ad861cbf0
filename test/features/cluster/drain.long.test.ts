import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';

const groups = ['mail', 'print', 'scan', 'copy', 'bill', 'sort'];

describe('nodes are drained and undrained under load', () => {
  let cluster: Cluster;
  let load: Load;
  let gateway: ServiceProcess;
  let admin: Admin;

  afterEach(async () => {
    admin.close();
    gateway.kill();
    await load.close();
    await cluster.stop();
  });

  const stateOf = async (nodeId: string): Promise<string[]> =>
    (await admin.nodes())
      .filter(({ node_id }) => node_id === nodeId)
      .map(({ state }) => state.replace('NODE_STATE_', ''));

  it('a tracker hands over its partitions, a worker gets no new tasks, and no job is disturbed', async () => {
    cluster = await Cluster.start({ trackers: 3, store: 'postgres', partitions: 16 });
    for (const name of ['w1', 'w2']) await cluster.startHost(name, groups);
    const address = `127.0.0.1:${await lastingPort()}`;
    gateway = new ServiceProcess([
      'job-client',
      '--listen',
      address,
      '--trackers',
      cluster.addresses.join(','),
      '--data-dir',
      `${cluster.folder}/gateway`,
    ]);
    await gateway.address();
    admin = new Admin(address);
    load = new Load(cluster);
    load.receive();
    let next = 0;
    load.start(60, () => ({ node_group: groups[next++ % groups.length] ?? '' }));
    await eventually(() => cluster.witness.ends().length > 60, { what: 'work goes on' });

    expect(await admin.drain('b')).toBe(true);
    await cluster.evenly(['a', 'c']);
    expect(await stateOf('b')).toEqual(['DRAINED']);
    await expect(admin.drain('nobody')).rejects.toThrow(/NOT_FOUND|a, b, c, w1, w2/);
    // A drained node is still drained after its restart.
    expect(await cluster.tracker('b').process.stop()).toBe(0);
    await cluster.tracker('b').start();
    await cluster.allKnown();
    await cluster.evenly(['a', 'c']);
    await admin.drain('c');
    await cluster.evenly(['a']);
    // A tracker that has stood still answers UNAVAILABLE first.
    const answer = (): Promise<string | false> =>
      admin.drain('a').then(String, ({ message }: Error) => !message.includes('UNAVAILABLE') && message);
    expect(await eventually(answer, { everyMs: 500 })).toMatch(/last tracker/);
    for (const name of ['b', 'c']) expect(await admin.undrain(name)).toBe(true);
    await cluster.evenly();

    // The gateway lists each worker of all owners once.
    await eventually(
      async () =>
        (await admin.nodes()).filter(
          ({ kind, state }) => kind === 'NODE_KIND_TASK_TRACKER' && state === 'NODE_STATE_ONLINE',
        ).length ===
        2 * groups.length,
      { what: 'all workers are shown' },
    );
    expect((await admin.queues()).map(({ node_group }) => node_group)).toEqual(expect.arrayContaining(groups));
    expect(await admin.drain('w1')).toBe(true);
    await eventually(
      async () =>
        (await stateOf('w1')).every((state) => state === 'DRAINED') &&
        (await admin.nodes()).every(({ node_id, running }) => node_id !== 'w1' || running === 0),
      { what: 'w1 is drained' },
    );
    const pid = cluster.hosts[0]?.pid;
    const ran = cluster.witness.starts().filter((line) => line.pid === pid).length;
    const before = cluster.witness.ends().length;
    await eventually(() => cluster.witness.ends().length > before + 60, {
      what: 'the other worker goes on',
    });
    expect(cluster.witness.starts().filter((line) => line.pid === pid)).toHaveLength(ran);

    await admin.drain('w2');
    await eventually(async () => (await stateOf('w2')).every((state) => state === 'DRAINED'), {
      what: 'every owner knows that w2 is drained',
    });
    const id = await load.submitted({ node_group: 'mail' });
    await eventually(async () => (await admin.explain(id)).includes('WAIT_REASON_WORKERS_DRAINED'), {
      what: 'explain names the drain',
    });
    for (const name of ['w1', 'w2']) await admin.undrain(name);
    expect(await conclude(cluster, load)).toEqual([]);
    expect(load.failures).toEqual([]);
    expect((await admin.instances()).filter(({ attempt }) => attempt !== 1)).toEqual([]);
    expect(load.results.size).toBe(load.acked.length);
  });
});
