import { join } from 'node:path';
import type * as Library from '../../services/job-client/index.ts';
import { eventually } from '../kit/eventually.ts';
import type { OutboxDatabase } from '../kit/outbox-database.ts';
import { lastingPort } from '../kit/ports.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { applicationDatabase, libraryUrl, type OldOutboxLibrary } from './scenario-state.ts';
import { type ListedJob, type Printed, Services } from './services.ts';

/** The tables. Each has the jobs of one key, which has its name and runs in order. */
export const outboxTables = ['lts_outbox', 'lts_submit'] as const;
type Table = (typeof outboxTables)[number];
type Statement = Parameters<OutboxDatabase['commit']>[0];
type Insert = (table: Table, job: Library.JobInput) => Statement;

/** Returns the address of `applicationDatabase` for `--from`. */
export function applicationUrl({ options }: Services): string {
  return options.store.at(-1) ?? `sqlite:${join(options.folder, 'application.db')}`;
}

export function startRelay(services: Services, from = applicationUrl(services)): ServiceProcess {
  return services.start(`relay --trackers ${services.options.address}`, ['--from', from]);
}

function jobOf(table: Table, name: string | number): Library.JobInput {
  const fields = { task_id: `${table}-${name}`, node_group: 'work', limit_key: table };
  return { ...fields, type: 'slow', payload: `${table} ${name}` };
}

function submitRow({ dialect }: OutboxDatabase, job: string): Statement {
  const sql = `INSERT INTO lts_submit (node_group, job) VALUES ('work', ${dialect === 'postgres' ? '$1' : '?'})`;
  return { sql, values: [job] };
}

/**
 * Lets a relay refuse a row of each table, because another job has its id. That happens at a tracker whose store is not
 * kept, since a relay reports the path of its database.
 */
async function leaveRefusedRows(services: Services, database: OutboxDatabase, insert: Insert): Promise<void> {
  const [folder, address] = [join(services.options.gates, 'other'), `127.0.0.1:${await lastingPort()}`];
  const other = new Services({ ...services.options, folder, address, store: [] });
  try {
    await startDurableTracker(other);
    await other.submit([{ task_id: 'owner-of-the-id' }]);
    const [{ instance_id }] = await other.run<[ListedJob]>('job list');
    const relay = startRelay(other, applicationUrl(services));
    for (const table of outboxTables) {
      await database.commit(insert(table, { ...jobOf(table, 'refused'), instance_id }));
      const refused = `SELECT seq FROM ${table} WHERE error IS NOT NULL`;
      await eventually(async () => (await database.query(refused, [])).length === 1, { what: refused });
    }
    await relay.stop();
  } finally {
    await other.killAll();
  }
}

/**
 * Leaves in each table a refused row, and then three that wait. Their ids have the opposite order, so only `seq` tells
 * which is first. A fourth row of `lts_submit` is plain JSON, which has no id.
 */
export async function playOutboxes(services: Services): Promise<Printed> {
  const { outboxRow, sqlOutbox } = (await import(libraryUrl(services, 'job-client'))) as typeof Library &
    OldOutboxLibrary;
  await startDurableTracker(services);
  const database = applicationDatabase(services);
  const outbox = sqlOutbox({ dialect: database.dialect });
  const insert: Insert = (table, job) =>
    table === 'lts_outbox' ? outbox.insert([job]) : submitRow(database, outboxRow(job).job);
  await database.exec(outbox.schema);
  await database.exec((await services.options.release.lts('outbox', 'schema', database.dialect)).out);

  await leaveRefusedRows(services, database, insert);
  for (const table of outboxTables) await services.run(`key limit work ${table} --in-order`);
  for (const table of outboxTables)
    await database.commit(...[3, 2, 1].map((n) => insert(table, jobOf(table, n))).toReversed());
  const plain = { task_id: 'lts_submit-4', limit_key: 'lts_submit', type: 'slow', payload_text: 'lts_submit 4' };
  await database.commit(submitRow(database, JSON.stringify(plain)));
  await database.close();
  return services.printAll(['key list work']);
}
