// A replica of an application, as a program: it places orders with a job each, and runs a relay.
import { unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { JobClient } from '../../../services/job-client/index.ts';
import { submitStatements } from '../../../services/job-client/relay/submit-sql.ts';
import { insertOf, openDatabase } from '../../kit/outbox-database.ts';

export interface ReplicaSettings {
  name: string;
  database: string;
  scheduler: { gateway: string } | { trackers: string[] };
  group: string;
  keys: string[];
  /** Folder in which the test puts a file with the name of a fault. The replica that deletes the file has the fault. */
  faults: string;
}

export type Fault = 'pause-before-submit' | 'kill-before-delete' | 'kill-before-submit';

const { name, database, scheduler, group, keys, faults } = JSON.parse(process.argv[2] ?? '') as ReplicaSettings;
const db = openDatabase(database);
const { page, remove } = submitStatements(db.dialect);
const client = new JobClient(scheduler);
let transaction: Promise<void> = Promise.resolve();
let isOrdering = true;

function claim(fault: Fault): boolean {
  try {
    unlinkSync(join(faults, fault));
  } catch {
    return false;
  }
  writeSync(1, `${fault}\n`);
  return true;
}

async function query(sql: string, values: string[]): Promise<readonly unknown[]> {
  if (sql.startsWith(remove) && claim('kill-before-delete')) process.kill(process.pid, 'SIGKILL');
  const rows = await db.query(sql, values);
  if (sql.startsWith(remove) && rows.length === 0) writeSync(1, 'deleted by another relay\n');
  if (sql !== page || rows.length === 0) return rows;
  if (claim('kill-before-submit')) process.kill(process.pid, 'SIGKILL');
  if (claim('pause-before-submit')) {
    // The locks of an open transaction would stop the other replicas too.
    await transaction;
    process.kill(process.pid, 'SIGSTOP');
  }
  return rows;
}

/** Locks the customer, so that `place` is the order of the commits of a key. Every fifth order is rolled back. */
async function placeOrder(number: number): Promise<void> {
  const [task, key] = [`${name}-${number}`, keys[(number * 7 + (number >> 2)) % keys.length] ?? ''];
  const end = await db.begin(
    { sql: `UPDATE customers SET orders = orders + 1 WHERE name = '${key}'`, values: [] },
    { sql: `INSERT INTO orders SELECT '${task}', name, orders FROM customers WHERE name = '${key}'`, values: [] },
    insertOf(db.dialect, [{ task_id: task, node_group: group, limit_key: key }]),
  );
  // Other replicas commit higher numbers meanwhile. SQLite has one writer at a time.
  if (db.dialect === 'postgres') await sleep(number % 8 === 0 ? 400 : 20);
  await end(number % 5 === 0 ? 'ROLLBACK' : 'COMMIT');
}

process.once('message', () => (isOrdering = false));
process.once('disconnect', () => process.exit());
client.relay({ dialect: db.dialect, query });
for (let number = 1; ; number++) {
  await (transaction = placeOrder(number));
  await sleep(60);
  if (!isOrdering) break;
}
writeSync(1, 'no more orders\n');
