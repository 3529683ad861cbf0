import { mkdtempSync, chmodSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Election } from '../../shared/registry/registry.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { eventually } from '../kit/eventually.ts';
import { startPgBouncer } from '../kit/pgbouncer.ts';
import { type Postgres, startPostgres } from '../kit/postgres.ts';
import { WallClock } from '../kit/wall-clock.ts';
import { type PostgresRegistries, postgresRegistries, type ProxiedPostgresRegistry } from './registry-on-postgres.ts';
import { memberNamed, registryConformance } from './registry.ts';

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
  async function three(cluster: string, timeoutOfB = sessionMs): Promise<[Node, Node, Node]> {
    const join = async (name: string): Promise<Node> => {
      const one = await registries.make(cluster, name === 'b' ? timeoutOfB : sessionMs);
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

  /** Opens a connection of the test's own. */
  async function connect(name = 'test'): Promise<pg.Client> {
    const client = new pg.Client({ connectionString: server.url, application_name: name }).on('error', () => undefined);
    await client.connect();
    onTestFinished(() => client.end());
    return client;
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
    // With an offset, the server cancels statements of later tests that sleep.
    onTestFinished(() => wall.set(0));
    await eventually(() => b.lists.length > 1);
    expect(b.lists).toEqual(['a,b,c', 'a,b']);
    expect([a.election.leading, a.election.sequence]).toEqual([true, place]);
  });

  it('that are short outlast an outage that is brief for a longer one', async () => {
    const [a, b, c] = await three('mixed', 60_000);
    const place = a.election.sequence;
    for (const away of [a, b, c]) away.interrupt();
    await systemClock.sleep(sessionMs);
    b.heal();
    await eventually(() => b.registry.state === 'CONNECTED');
    a.heal();
    await eventually(() => b.lists.length > 1 && a.registry.state === 'CONNECTED');
    expect(b.lists).toEqual(['a,b,c', 'a,b']);
    expect([a.election.leading, a.election.sequence]).toEqual([true, place]);
  });

  it('outlast an attempt to connect that gets no answer', async () => {
    const [a, b] = await three('hanging');
    const [place, accepted] = [a.election.sequence, a.proxy.accepted];
    a.proxy.blackhole();
    a.proxy.cut();
    await eventually(() => a.proxy.accepted > accepted);
    a.proxy.passNew();
    await eventually(() => a.registry.electionNodes('lead'));
    expect([b.lists, a.election.sequence]).toEqual([['a,b,c'], place]);
  });

  it('are renewed between slow writes that take longer than the timeout together', async () => {
    const [a, b] = await three('slow');
    await registries.sql(`
      CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.5); RETURN NEW; END';
      CREATE TRIGGER slow BEFORE INSERT ON lts.registry_document FOR EACH ROW EXECUTE FUNCTION slow()`);
    onTestFinished(async () => {
      await registries.sql('DROP FUNCTION slow CASCADE');
    });
    const write = (_: unknown, at: number): Promise<number> =>
      a.registry.document(`slow/${at}`).write(Buffer.from('x'), 'create');
    await Promise.all(Array.from({ length: 12 }, write));
    expect([b.lists, a.election.leading]).toEqual([['a,b,c'], true]);
  });

  it('end although a last beat that never ended has locked the row, and spare connections of others', async () => {
    const [a, b] = await three('stuck');
    const [beat, other] = [await connect('lts/registry/a'), await connect()];
    await other.query('BEGIN');
    await beat.query(`BEGIN; SELECT FROM lts.registry_session
      WHERE session IN (SELECT session FROM lts.registry_entry WHERE data = 'a') FOR UPDATE`);
    a.interrupt();
    await eventually(() => b.election.leading);
    expect(b.lists).toEqual(['a,b,c', 'b,c']);
    expect((await other.query('COMMIT')).command).toBe('COMMIT');
  });

  it.each([1, 'create'] as const)(
    'leave no write (%s) waiting for a locked document behind a pooler',
    async (expected) => {
      const pooler = await startPgBouncer(server);
      onTestFinished(() => pooler.stop());
      const pooled = await postgresRegistries(server.url, pooler.urlOf(server.url));
      onTestFinished(() => pooled.close());
      const document = (await pooled.make('locked', sessionMs)).registry.document('locked');
      await document.write(Buffer.from('x'), 'create');
      await (await connect()).query('BEGIN; UPDATE lts.registry_document SET data = data');
      await expect(document.write(Buffer.from('y'), expected)).rejects.toMatchObject({
        reason: 'REGISTRY_UNAVAILABLE',
      });
      await eventually(async () => (await pooled.sql('SELECT FROM pg_locks WHERE NOT granted')).length === 0);
    },
  );

  it('are not changed by a beat that arrives after a later one', async () => {
    const one = await registries.make('late');
    await one.registry.register(memberNamed('a')).ready();
    const late = `SELECT b.* FROM lts.registry_session, lts.registry_beat(session, 1, 1000, '[]', '{}') b`;
    const entries = await registries.sql('SELECT * FROM lts.registry_entry');
    expect(await registries.sql(late)).toEqual([]);
    expect(await registries.sql('SELECT * FROM lts.registry_entry')).toEqual(entries);
  });
});
