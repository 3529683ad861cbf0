// The transactions of Drizzle on better-sqlite3 are synchronous, and its queries are lazy.
import assert from 'node:assert/strict';
import Database from 'better-sqlite3';
import { drizzle } from 'drizzle-orm/better-sqlite3';
import { sqliteTable, text } from 'drizzle-orm/sqlite-core';
import { JobClient, outboxSchema } from 'light-task-scheduler/client';

const ltsSubmit = sqliteTable('lts_submit', { node_group: text(), job: text() });
const sqlite = new Database(':memory:').exec(outboxSchema('sqlite'));
await using client = new JobClient({ gateway: process.env.GATEWAY, log: false });
const submits = [];
const place = (task_id, end) =>
  drizzle(sqlite).transaction((tx) => {
    submits.push(client.submit({ task_id, node_group: 'shop' }, { db: (row) => tx.insert(ltsSubmit).values(row) }));
    end();
  });
assert.throws(() => place('rolled back', () => assert.fail('no stock')), /no stock/);
place('committed', () => undefined);
await Promise.all(submits);
assert.deepEqual(sqlite.prepare("SELECT job ->> 'task_id' FROM lts_submit").pluck().all(), ['committed']);
