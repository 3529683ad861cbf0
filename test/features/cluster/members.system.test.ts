import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ClusterWatcher } from '../../../shared/discovery/cluster-watcher.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { type Postgres, postgresPrograms } from '../../kit/postgres.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { Cluster, type ClusterOptions, type Tracker } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { Load } from '../../harness/cluster/load.ts';
import { ReplicaPair, runSql } from '../../kit/replica-pair.ts';

const groups = ['g1', 'g2', 'g3', 'g4', 'g5', 'g6'];
/** The first byte of a TLS handshake. */
const tlsHandshake = 0x16;

/** Starts one tracker on PostgreSQL and ZooKeeper, with workers and a steady load. */
async function start(options: ClusterOptions = {}): Promise<{ cluster: Cluster; load: Load }> {
  const cluster = await Cluster.start({ zookeeper: true, store: 'postgres', partitions: 4, ...options });
  const load = new Load(cluster);
  onTestFinished(async () => {
    await load.close();
    await cluster.stop();
  });
  await cluster.startHost('h1', groups);
  let sent = 0;
  load.receive();
  load.start(10, () => ({ node_group: groups[sent++ % groups.length] ?? '' }));
  return { cluster, load };
}

async function allGroupsWork(load: Load, task: string): Promise<void> {
  const ids = await Promise.all(groups.map((group) => load.submitted({ node_group: group, task_id: task })));
  await eventually(() => ids.every((id) => load.results.has(id)), { what: `all groups run ${task}` });
}

/** Runs a command against a tracker, and returns all that it prints. */
async function shown({ address }: Tracker, ...words: string[]): Promise<string> {
  const { out, err } = await lts([...words, '--target', address]);
  return out + err;
}

describe('the proof of the store', () => {
  /** Starts a tracker on the database of its name. Resolves with its output when it has ended with an error. */
  async function refusalOf(cluster: Cluster, name: string): Promise<string> {
    const stranger = await cluster.prepare(name);
    onTestFinished(() => stranger.admin.close());
    await stranger.start().catch(() => undefined);
    expect(await stranger.process.exited()).not.toBe(0);
    expect(stranger.process.output).not.toContain('lead.gained');
    return stranger.process.output;
  }

  it('refuses a restored dump and another database, also after ZooKeeper has lost its data', async () => {
    const storeUrl: ClusterOptions['storeUrl'] = async ({ url }, name) =>
      name.length === 1 ? url : url.replace(/postgres$/, name);
    const { cluster, load } = await start({ storeUrl });
    const [a, url] = [cluster.tracker('a'), cluster.postgres?.url ?? ''];
    const [psql, pgDump] = [join(postgresPrograms(), 'psql'), join(postgresPrograms(), 'pg_dump')];
    execFileSync(psql, [url, '-c', 'CREATE DATABASE copy', '-c', 'CREATE DATABASE other']);
    execFileSync(psql, [url.replace(/postgres$/, 'copy')], { input: execFileSync(pgDump, [url], { maxBuffer: 1e9 }) });
    const otherStore = ['--store', 'postgres', '--postgres-url', url.replace(/postgres$/, 'other')];
    expect(
      (await lts(['store', 'migrate', ...otherStore, '--data-dir', cluster.folder], { env: { LTS_PARTITIONS: '4' } }))
        .code,
    ).toBe(0);
    const { owned } = await a.admin.cluster();

    expect(await refusalOf(cluster, 'copy')).toMatch(/STORE_FOREIGN.*what tracker a at \S+ has just written/);
    expect((await a.admin.cluster()).owned).toEqual(owned);

    await cluster.zookeeper?.kill();
    await cluster.zookeeper?.wipe();
    await cluster.zookeeper?.restart();
    await eventually(() => a.process.logged('lead.assigned').length > 1, { what: 'a leads again' });
    const refusals = await Promise.all([refusalOf(cluster, 'other'), refusalOf(cluster, 'copy')]);
    expect(refusals).toEqual([expect.stringContaining('STORE_FOREIGN'), expect.stringContaining('STORE_FOREIGN')]);

    await cluster.join('b');
    await cluster.evenly();
    await allGroupsWork(load, 'at-the-end');
    expect(await conclude(cluster, load)).toEqual([]);
  });

  it('refuses a promoted copy while a tracker commits on the original, and keeps no record of it', async () => {
    let pair: ReplicaPair | undefined;
    const storeUrl: ClusterOptions['storeUrl'] = async ({ url }, name) =>
      name === 'trial' ? (pair?.standby.url ?? '') : url;
    const { cluster, load } = await start({ storeUrl });
    const replicas = (pair = await ReplicaPair.start(cluster.postgres as Postgres));
    onTestFinished(() => replicas.stop());
    await replicas.lag();
    await runSql(replicas.standby.url, 'SELECT pg_promote(true, 180)');
    expect(await refusalOf(cluster, 'trial')).toMatch(/STORE_FOREIGN.*adopt --force/);

    await cluster.join('b');
    await cluster.evenly();
    await allGroupsWork(load, 'on-the-original');
    expect(await conclude(cluster, load)).toEqual([]);
  });

  it('refuses the former store after an adoption, even if its tracker starts first', async () => {
    const storeUrl: ClusterOptions['storeUrl'] = async ({ url }, name) =>
      name === 'restored' ? url.replace(/postgres$/, name) : url;
    const cluster = await Cluster.start({ store: 'postgres', zookeeper: true, partitions: 4, storeUrl });
    onTestFinished(() => cluster.stop());
    const url = cluster.postgres?.url ?? '';
    const restored = url.replace(/postgres$/, 'restored');
    await cluster.tracker('a').process.stop();
    await runSql(url.replace(/postgres$/, 'template1'), 'CREATE DATABASE restored TEMPLATE postgres');
    const settings = ['--store', 'postgres', '--postgres-url', restored, '--zookeeper', cluster.registry ?? ''];
    expect((await lts(['store', 'adopt', ...settings, '--data-dir', cluster.folder])).code).toBe(0);

    expect(await refusalOf(cluster, 'forgotten')).toMatch(/STORE_FOREIGN.*adopted at/);
    const { admin } = await cluster.join('restored');
    await eventually(async () => (await admin.cluster()).owned.length === 4, { what: 'it owns all partitions' });
  });
});

describe('the advertised address', () => {
  it('decides whether a tracker has partitions, and the status names it', async () => {
    const { cluster, load } = await start();
    let door: TcpProxy | undefined;
    const b = await cluster.prepare('b', async (port) => {
      door = await TcpProxy.start(port);
      door.refuse();
      return ['--advertise', door.connect];
    });
    onTestFinished(() => door?.stop());
    cluster.trackers.push(b);
    const a = cluster.tracker('a');
    const { owned } = await a.admin.cluster();
    await b.start();

    const named = new RegExp(`tracker b at ${door?.connect}: from a, the connection is`);
    await eventually(async () => named.test(await shown(a, 'problem', 'list')), { everyMs: 500, what: 'a problem' });
    expect(await shown(a, 'cluster')).toMatch(/DEGRADED[^]*TRACKER_UNREACHABLE[^]*\bb .* UNREACHABLE/);
    expect(await shown(a, 'node', 'list')).toMatch(named);
    expect(await shown(b, 'node', 'check', '--ready')).toContain(`its advertised address: ${door?.connect}`);
    await allGroupsWork(load, 'without-b');
    expect((await a.admin.cluster()).owned).toEqual(owned);

    door?.heal();
    await cluster.evenly();
    await allGroupsWork(load, 'with-b');
    expect(await shown(a, 'cluster')).not.toContain('UNREACHABLE');

    door?.refuse();
    await cluster.evenly(['a']);
    await allGroupsWork(load, 'without-b-again');
    door?.heal();
    await cluster.evenly();
    expect(await conclude(cluster, load)).toEqual([]);
  });

  it('may be closed to the other trackers, if a gateway or worker reaches it', async () => {
    const cluster = await Cluster.start({ zookeeper: true, store: 'postgres', partitions: 4 });
    onTestFinished(() => cluster.stop());
    const b = await cluster.prepare('b', async (port) => {
      // In a cluster without TLS, only the probes of trackers begin with a TLS handshake.
      const firewall = createServer((caller) => {
        caller.on('error', () => undefined);
        caller.once('readable', () => {
          const first = caller.read() as Buffer | null;
          if (first === null || first[0] === tlsHandshake) return void caller.destroy();
          caller.unshift(first);
          pipeline(caller, connect(port, '127.0.0.1'), caller, () => undefined);
        });
      }).listen(0, '127.0.0.1');
      onTestFinished(() => void firewall.close());
      await once(firewall, 'listening');
      return ['--advertise', `127.0.0.1:${(firewall.address() as AddressInfo).port}`];
    });
    cluster.trackers.push(b);
    await b.start();
    await b.process.says('address.unreachable');

    const gateway = new ClusterWatcher({ trackers: [cluster.tracker('a').address], log: silentLogger });
    onTestFinished(() => gateway.close());
    await cluster.evenly();
    const { warnings, map } = await cluster.tracker('a').admin.cluster();
    expect([warnings, map?.trackers.find(({ node_id: nodeId }) => nodeId === 'b')?.unreached]).toEqual([[], true]);
  });
});
