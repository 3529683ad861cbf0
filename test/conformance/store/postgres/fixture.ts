import { randomBytes } from 'node:crypto';
import pg from 'pg';
import type { QueueStore } from '../../../../services/job-tracker/store/queue-store.ts';
import { alone, migrate, migrations } from '../../../../services/job-tracker/store/postgres/migrate.ts';
import { onConnection } from '../../../../services/job-tracker/store/postgres/open.ts';
import {
  createPostgresStore,
  type PostgresStoreOptions,
} from '../../../../services/job-tracker/store/postgres/postgres-store.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { type Postgres, startPostgres } from '../../../kit/postgres.ts';
import type { StoreFixture } from '../fixture.ts';

/** A separate database on a shared server. */
export class PostgresFixture implements StoreFixture {
  readonly url: string;
  readonly #server: Postgres;
  readonly #name: string;
  readonly #stores: QueueStore[] = [];

  private constructor(server: Postgres, name: string) {
    this.#server = server;
    this.#name = name;
    this.url = new URL(`/${name}`, server.url).href;
  }

  /** @param template the database that it is a copy of; default: an empty one */
  static async make(server: Postgres, template = 'template1'): Promise<PostgresFixture> {
    const fixture = new PostgresFixture(server, `fixture_${randomBytes(6).toString('hex')}`);
    await sql(server.url, `CREATE DATABASE ${fixture.#name} TEMPLATE ${template}`);
    return fixture;
  }

  connect(options: Partial<PostgresStoreOptions> = {}): QueueStore {
    const store = createPostgresStore({ url: this.url, cluster: 'test', partitions: 4, ...options });
    this.#stores.push(store);
    return store;
  }

  async expect(from: number, until: number): Promise<void> {
    await this.sql('SELECT lts.make_stretches($1, $2, 60000)', [from, until]);
  }

  /** Runs a statement on a connection of its own. */
  sql<R extends pg.QueryResultRow>(text: string, values: unknown[] = []): Promise<R[]> {
    return sql(this.url, text, values);
  }

  async destroy(): Promise<void> {
    await Promise.all(this.#stores.map((store) => store.close()));
    await sql(this.#server.url, `DROP DATABASE ${this.#name} WITH (FORCE)`);
  }
}

/** Creates a database with the schema only, since copying it is faster than creating the schema. Returns its name. */
export async function makeTemplate(server: Postgres): Promise<string> {
  await sql(server.url, 'CREATE DATABASE schema_only');
  const url = new URL('/schema_only', server.url).href;
  await onConnection({ url, what: 'template', who: 'test', pooled: false }, systemClock, (connection, name) =>
    alone(connection, () => migrate(connection, name, migrations, false)),
  );
  return 'schema_only';
}

/** One server for all fixtures of a file. */
export class SharedPostgres {
  #server: Promise<Postgres> | undefined;
  #template: Promise<string> | undefined;

  /** Returns a fixture whose database already has the schema, but no identity. */
  async prepared(): Promise<PostgresFixture> {
    this.#server ??= startPostgres();
    const server = await this.#server;
    this.#template ??= makeTemplate(server);
    return PostgresFixture.make(server, await this.#template);
  }

  get server(): Promise<Postgres> {
    return (this.#server ??= startPostgres());
  }

  async fixture(): Promise<PostgresFixture> {
    return PostgresFixture.make(await this.server);
  }

  async stop(): Promise<void> {
    await (await this.#server)?.stop();
  }
}

async function sql<R extends pg.QueryResultRow>(url: string, text: string, values: unknown[] = []): Promise<R[]> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    return (await client.query<R>(text, values)).rows;
  } finally {
    await client.end();
  }
}
