import pg from 'pg';
import { eventually } from './eventually.ts';
import { type Postgres, startStandby } from './postgres.ts';
import { TcpProxy } from './tcp-proxy.ts';

/** Runs statements on a connection of their own. */
export async function runSql<R extends pg.QueryResultRow>(url: string, text: string): Promise<R[]> {
  const client = new pg.Client({ connectionString: url });
  client.on('error', () => undefined);
  await client.connect();
  try {
    return (await client.query<R>(text)).rows;
  } finally {
    await client.end();
  }
}

/** A PostgreSQL with a real streaming replica, which can be made to lag and to take over. */
export class ReplicaPair {
  readonly primary: Postgres;
  readonly standby: Postgres;
  readonly #link: TcpProxy;

  private constructor(primary: Postgres, standby: Postgres, link: TcpProxy) {
    this.primary = primary;
    this.standby = standby;
    this.#link = link;
  }

  static async start(primary: Postgres): Promise<ReplicaPair> {
    const link = await TcpProxy.start(primary.port);
    const settings = {
      primary_conninfo: `host=127.0.0.1 port=${link.port} user=postgres`,
      wal_retrieve_retry_interval: '200ms',
    };
    return new ReplicaPair(primary, await startStandby(primary, { settings }), link);
  }

  /** An address that names both servers. */
  get url(): string {
    return `postgres://postgres@127.0.0.1:${this.primary.port},127.0.0.1:${this.standby.port}/postgres`;
  }

  async makeSynchronous(): Promise<void> {
    await runSql(this.primary.url, "ALTER SYSTEM SET synchronous_standby_names = '*'");
    await runSql(this.primary.url, 'SELECT pg_reload_conf()');
    await holds(this.primary, "EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')");
  }

  /** Waits until the replica has all commits so far. It gets no later one. */
  async lag(): Promise<void> {
    const [now] = await runSql<{ lsn: string }>(this.primary.url, 'SELECT pg_current_wal_flush_lsn() AS lsn');
    await holds(this.standby, `pg_last_wal_replay_lsn() >= '${now?.lsn}'`);
    this.#link.refuse();
  }

  /** Crashes the primary, and promotes the replica. */
  async failOver(): Promise<void> {
    await this.primary.kill('SIGQUIT');
    await runSql(this.standby.url, 'SELECT pg_promote(true, 180)');
  }

  /** Stops all but the primary. */
  async stop(): Promise<void> {
    await this.#link.stop();
    await this.standby.stop();
  }
}

function holds({ url }: Postgres, condition: string): Promise<unknown> {
  return eventually(async () => (await runSql(url, `SELECT WHERE ${condition}`)).length > 0, {
    everyMs: 50,
    what: condition,
  });
}
