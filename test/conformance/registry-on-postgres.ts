import pg from 'pg';
import { PostgresTools } from '../../services/job-tracker/store/postgres/postgres-tools.ts';
import { PostgresRegistry } from '../../services/job-tracker/store/postgres/registry/postgres-registry.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { TcpProxy } from '../kit/tcp-proxy.ts';
import type { FaultyRegistry, RegistryFixture } from './registry.ts';

export interface ProxiedPostgresRegistry extends FaultyRegistry {
  proxy: TcpProxy;
}

export interface PostgresRegistries extends RegistryFixture {
  make(cluster: string, sessionTimeoutMs?: number): Promise<ProxiedPostgresRegistry>;
  /** Runs a statement on the server itself. */
  sql<R extends pg.QueryResultRow>(text: string, values?: unknown[]): Promise<R[]>;
}

/**
 * Makes a store, and registries on it that each have a proxy of their own. A store has one cluster, so the next cluster
 * begins with empty tables.
 *
 * @param pooler address of a pooler in front of the server, which the registries use
 */
export async function postgresRegistries(url: string, pooler?: string): Promise<PostgresRegistries> {
  const wanted = { cluster: 'default', partitions: 1, requireSyncReplica: false };
  await new PostgresTools(url, false, wanted, systemClock).migrate();
  const pool = new pg.Pool({ connectionString: url }).on('error', () => undefined);
  const sql = async <R extends pg.QueryResultRow>(text: string, values?: unknown[]): Promise<R[]> =>
    (await pool.query<R>(text, values)).rows;
  const made: ProxiedPostgresRegistry[] = [];
  let current = '';
  return {
    sql,
    make: async (cluster, sessionTimeoutMs = 60_000) => {
      if (cluster !== current) await sql('DELETE FROM lts.registry_session; DELETE FROM lts.registry_document');
      current = cluster;
      const before = await sql<{ session: string }>('SELECT session FROM lts.registry_session');
      const address = new URL(pooler ?? url);
      const proxy = await TcpProxy.start(Number(address.port));
      address.port = `${proxy.port}`;
      const options = { url: address.href, pooled: pooler !== undefined, who: 'test', sessionTimeoutMs, beatMs: 25 };
      const registry = new PostgresRegistry({ ...options, clock: systemClock, log: silentLogger });
      await registry.start();
      const [own] = await sql<{ session: string }>(
        'SELECT session FROM lts.registry_session WHERE session <> ALL ($1)',
        [before.map(({ session }) => session)],
      );
      const one = {
        registry,
        proxy,
        interrupt: () => proxy.refuse(),
        heal: () => proxy.heal(),
        expire: async () => {
          await sql('DELETE FROM lts.registry_session WHERE session = $1', [own?.session]);
        },
      };
      made.push(one);
      return one;
    },
    close: async () => {
      for (const { registry, proxy } of made) {
        await registry.close();
        await proxy.stop();
      }
      await pool.end();
    },
  };
}
