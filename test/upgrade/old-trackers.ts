/** Helpers for the tests of a start beside a JobTracker that is older than the previous release. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import pg from 'pg';
import { onTestFinished } from 'vitest';
import type { ServiceProcess } from '../kit/service-process.ts';
import type { Release } from './release.ts';
import { kill } from './services.ts';

/** A store, and the options with which a JobTracker or a command finds it. */
export interface StoreSite {
  folder: string;
  options: string[];
}

export function siteIn(folder: string, ...options: string[]): StoreSite {
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return { folder, options: ['--data-dir', folder, ...options] };
}

export function startTracker(release: Release, { options }: StoreSite, nodeId: string): ServiceProcess {
  const tracker = release.start('job-tracker', '--listen', '127.0.0.1:0', '--node-id', nodeId, ...options);
  onTestFinished(() => kill(tracker));
  return tracker;
}

/** Runs a statement on the PostgreSQL of a site, and returns its rows. */
export async function query({ options }: StoreSite, text: string, values: unknown[] = []): Promise<unknown[]> {
  const client = new pg.Client({ connectionString: options[options.indexOf('--postgres-url') + 1] });
  await client.connect();
  try {
    return (await client.query(text, values)).rows;
  } finally {
    await client.end();
  }
}

/** Returns the version of the schema, followed by the definitions that a migration would change. */
export async function schemaOf(site: StoreSite): Promise<unknown[]> {
  if (site.options.includes('--postgres-url'))
    return [
      ...(await query(site, 'SELECT max(version) AS version FROM lts.migration')),
      ...(await query(
        site,
        `SELECT proname, md5(prosrc) FROM pg_proc WHERE pronamespace = 'lts'::regnamespace ORDER BY 1, 2`,
      )),
    ];
  const db = new Database(join(site.folder, 'queue.db'), { readonly: true });
  try {
    const version = db.pragma('user_version', { simple: true });
    return [{ version }, ...db.prepare('SELECT sql FROM sqlite_schema ORDER BY name').all()];
  } finally {
    db.close();
  }
}
