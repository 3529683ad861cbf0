import { onTestFinished } from 'vitest';
import {
  JobClient,
  type JobClientOptions,
  type NewJob,
  type Relay,
  outboxSchema,
} from '../../../services/job-client/index.ts';
import type { LogEvent } from '../../../shared/log/events.ts';
import type { LogFields, Logger } from '../../../shared/log/logger.ts';
import { eventually } from '../../kit/eventually.ts';
import { insertOf, openDatabase, type OutboxDatabase } from '../../kit/outbox-database.ts';

type Line = LogFields & { event: LogEvent; at: number };

/** An application in this process, with a running relay. */
export interface Application {
  /** The relay uses the `query` that this has at the time of each call. */
  db: OutboxDatabase;
  client: JobClient;
  relay: Relay;
  /** Commits jobs, and returns their ids. */
  commit(...jobs: NewJob[]): Promise<string[]>;
  logged(event: LogEvent): Line[];
  /** Waits until no row waits. */
  emptied(): Promise<unknown>;
}

/** A job of a group without workers. */
export const unserved = (task: string, more: Partial<NewJob> = {}): NewJob => ({
  task_id: task,
  node_group: 'unserved',
  ...more,
});

/** Opens an application on a database, until the end of the test. */
export async function openApplication(database: string, options: JobClientOptions): Promise<Application> {
  const db = openDatabase(database);
  await db.exec(outboxSchema(db.dialect));
  const lines: Line[] = [];
  const write = (event: LogEvent, fields?: LogFields): void =>
    void lines.push({ ...fields, event, at: performance.now() });
  const log: Logger = { debug: write, info: write, warn: write, error: write, child: () => log };
  const client = new JobClient({ submitTimeout: 120_000, ...options, log });
  const relay = client.relay({ dialect: db.dialect, query: (sql, values) => db.query(sql, values) });
  onTestFinished(() => client.close().then(() => db.close()));
  return {
    db,
    client,
    relay,
    async commit(...jobs) {
      const insert = insertOf(db.dialect, jobs, { namespace: options.namespace });
      await db.commit(insert);
      return insert.ids;
    },
    logged: (event) => lines.filter((line) => line.event === event),
    emptied: () => eventually(async () => (await relay.status()).waiting === 0),
  };
}
