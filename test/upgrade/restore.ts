import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import pg from 'pg';
import { onTestFinished } from 'vitest';
import { startPostgres } from '../kit/postgres.ts';

const dayMs = 86_400_000;

/**
 * Restores an unpacked store for one test, and returns the options with which a tracker opens it.
 *
 * @param change SQL to run on it first
 */
export async function restored(store: 'sqlite' | 'postgres', folder: string, change = ''): Promise<string[]> {
  if (store === 'sqlite') {
    if (change !== '') new Database(join(folder, 'queue.db')).exec(change).close();
    return [];
  }
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const client = new pg.Client({ connectionString: server.url });
  await client.connect();
  await client.query(`${readFileSync(join(folder, 'store.sql'), 'utf8')}\nSET search_path = lts; ${change}`);
  await client.end();
  return ['--store', 'postgres', '--postgres-url', server.url];
}

/** Returns SQL that adds the age of the fixture to the deadlines of sleeps, approvals and retries, which are about a year. */
export function postponeDeadlines(kind: 'sqlite' | 'postgres', writtenAt: number): string {
  const tables = kind === 'sqlite' ? ['instance', 'task', 'waiting'] : ['instance', 'live'];
  const isDeadline = `due_at BETWEEN ${writtenAt + 365 * dayMs} AND ${writtenAt + 366 * dayMs}`;
  const change = `SET due_at = due_at + ${Date.now() - writtenAt} WHERE ${isDeadline}`;
  return tables.map((table) => `UPDATE ${table} ${change};`).join('\n');
}
