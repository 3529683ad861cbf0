import { mkdtempSync, chmodSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Election } from '../../shared/registry/registry.js';
import { systemClock } from '../../shared/time/clock.js';
import { eventually } from '../kit/eventually.js';
import { startPgBouncer } from '../kit/pgbouncer.js';
import { type Postgres, startPostgres } from '../kit/postgres.js';
import { WallClock } from '../kit/wall-clock.js';
import { type PostgresRegistries, postgresRegistries, type ProxiedPostgresRegistry } from './registry-on-postgres.js';
import { memberNamed, registryConformance } from './registry.js';

registryConformance('PostgreSQL behind PgBouncer in transaction mode', async () => {
  const server = await startPostgres();
  const pooler = await startPgBouncer(server);
  const registries = await postgresRegistries(server.url, pooler.urlOf(server.url));
  const close = async (): Promise<void> => {
    await registries.close();
    await pooler.stop();
    await server.stop();
  };
  return { ...registries, close };
});

describe('leases', () => {
  const sessionMs = 4_000;
  const folder = mkdtempSync(join(tmpdir(), 'lts-leases-'));
  let wall: WallClock;
  let server: Postgres;
  let registries: PostgresRegistries;

  beforeAll(async () => {
    chmodSync(folder, 0o755);
    wall = new WallClock(join(folder, 'offset'), 0);
    server = await startPostgres({ env: wall.env });
    registries = await postgresRegistries(server.url);
  });
  afterAll(async () => {
    await registries.close();
    await server.stop();
    rmSync(folder, { recursive: true });
  });

  type Node = ProxiedPostgresRegistry & { election: Election; lists: string[] };

  /** Starts the nodes a, b and c, which have been steady for a whole timeout. */
  async function three(cluster: string): Promise<[Node, Node, Node]> {
    const join = async (name: string): Promise<Node> => {
      const one = await registries.make(cluster, sessionMs);
      onTestFinished(() => one.registry.close());
      const election = one.registry.elect('lead', name);
      await one.registry.register(memberNamed(name)).ready();
      return { ...one, election, lists: [] };
    };
    const nodes: [Node, Node, Node] = [await join('a'), await join('b'), await join('c')];
    await systemClock.sleep(sessionMs);
    for (const { registry, lists } of nodes)
      registry.watchMembers('job-tracker', (members) => lists.push(members.map(({ nodeId }) => nodeId).join()));
    await eventually(() => nodes.every(({ lists }) => lists.length > 0));
    return nodes;
  }

  it('of a leader that hears nothing end its lead before the next one begins, and it queues again', async () => {
    const [a, b] = await three('silent');
    const both: boolean[] = [];
    b.election.onChange(() => both.push(a.election.leading));
    a.proxy.blackhole();
    await eventually(() => b.election.leading);
    expect([both, a.registry.state]).toEqual([[false], 'LOST']);
    a.heal();
    await eventually(() => b.lists.length === 3);
    expect(b.lists).toEqual(['a,b,c', 'b,c', 'a,b,c']);
    expect((await b.registry.electionNodes('lead')).map(({ candidateId }) => candidateId)).toEqual(['b', 'c', 'a']);
  });

  it('that have all run out in an outage stay for those that return, also late, and end for one that does not', async () => {
    const [a, b, c] = await three('outage');
    const place = a.election.sequence;
    await server.kill('SIGQUIT');
    for (const away of [a, c]) away.interrupt();
    await eventually(() => [a, b, c].every(({ registry }) => registry.state === 'LOST'));
    await server.restart();
    await eventually(() => b.registry.state === 'CONNECTED');
    await systemClock.sleep(sessionMs / 4);
    a.heal();
    await eventually(() => b.lists.length > 1);
    expect(b.lists).toEqual(['a,b,c', 'a,b']);
    expect([a.election.leading, a.election.sequence]).toEqual([true, place]);
  });

  it.each([
    ['forward', 3_600_000],
    ['back', -3_600_000],
  ])('outlast a clock of the server that is set %s, and that of a dead node still ends', async (way, offsetMs) => {
    const [a, b, c] = await three(way);
    const place = a.election.sequence;
    c.interrupt();
    wall.set(offsetMs);
    await eventually(() => b.lists.length > 1);
    expect(b.lists).toEqual(['a,b,c', 'a,b']);
    expect([a.election.leading, a.election.sequence]).toEqual([true, place]);
  });

  it('are not changed by a beat that arrives after a later one', async () => {
    const one = await registries.make('late');
    await one.registry.register(memberNamed('a')).ready();
    const late = `SELECT b.* FROM lts.registry_session, lts.registry_beat(session, 1, 1000, '[]', '{}') b`;
    const entries = await registries.sql('SELECT * FROM lts.registry_entry');
    expect(await registries.sql(late)).toEqual([]);
    expect(await registries.sql('SELECT * FROM lts.registry_entry')).toEqual(entries);
  });
});
