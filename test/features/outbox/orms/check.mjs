import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { newId, outboxRow, outboxSchema } from 'light-task-scheduler/client';
import { testScheduler } from 'light-task-scheduler/testing';

export const url = process.env.DATABASE_URL;

/** Runs every statement of the outbox through an ORM, and checks that exactly the committed jobs run. */
export async function check({ dialect = 'postgres', migrate, transaction, insert, query }) {
  for (const sql of outboxSchema(dialect).split(';\n').filter(Boolean)) await migrate(sql);
  const mailed = [];
  const lts = await testScheduler({ workers: { shop: { mail: ({ job }) => mailed.push(job.text()) } } });
  const enqueue = async (tx, payload, more) => {
    const row = outboxRow({ task_id: newId(), node_group: 'shop', type: 'mail', payload, ...more });
    const parameters = dialect === 'sqlite' ? '?, ?' : '$1, $2';
    await insert(tx, `INSERT INTO lts_submit (node_group, job) VALUES (${parameters})`, [row.node_group, row.job]);
  };

  let relay;
  const rolledBack = transaction(async (tx) => {
    relay = lts.client.relay({ dialect, query });
    await enqueue(tx, 'rolled back');
    await relay.flush();
    throw new Error('no stock');
  });
  await assert.rejects(rolledBack, /no stock/);
  await lts.settle();
  assert.deepEqual(mailed, []);

  await transaction(async (tx) => {
    // The second job with this id is refused.
    const id = { instance_id: newId() };
    await enqueue(tx, 'committed', id);
    await enqueue(tx, 'resent', id);
  });
  // Only a poll takes the lease.
  while ((await relay.status()).waiting > 0) await setTimeout(50);
  await lts.settle();
  assert.deepEqual(mailed, ['committed']);

  await relay.resend((await relay.status()).refusedRows.map((row) => row.instance_id));
  await relay.flush();
  await lts.settle();
  assert.deepEqual(mailed, ['committed', 'resent']);
  assert.deepEqual(await relay.status(), { waiting: 0, oldestAgeMs: 0, refused: 0, refusedRows: [] });
  await lts.close();
}
