import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { type Postgres, startPostgres } from './postgres.ts';

/** Runs statements as the superuser. */
export async function administer({ url }: Postgres, ...statements: string[]): Promise<void> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  for (const statement of statements) await client.query(statement);
  await client.end();
}

/** Starts a PostgreSQL with a database whose owner needs a password. Its rules are written into the folder. */
export async function startPasswordPostgres(
  folder: string,
  password: string,
  user = 'lts',
  database = 'lts',
): Promise<Postgres> {
  const rules = join(folder, 'pg_hba.conf');
  writeFileSync(rules, 'host all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n');
  chmodSync(folder, 0o755);
  const postgres = await startPostgres({ settings: { hba_file: rules } });
  await administer(
    postgres,
    `CREATE ROLE ${user} LOGIN PASSWORD '${password}'`,
    `CREATE DATABASE ${database} OWNER ${user}`,
  );
  return postgres;
}
