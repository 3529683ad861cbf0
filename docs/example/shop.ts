import type { Database } from 'better-sqlite3';
import { type JobClient, outboxRow, outboxSchema } from 'light-task-scheduler/client';
import { jobType } from 'light-task-scheduler/job-type';
import type { Runners } from 'light-task-scheduler/worker';
import { z } from 'zod';

export const Order = z.object({ id: z.int(), customer: z.email(), cents: z.int().positive() });
type Order = z.infer<typeof Order>;
type Outside = Record<'sendMail' | 'savePdf', (to: string, text: string) => unknown>;

const ofOrder = { node_group: 'shop', payload: Order, max_retry_times: 5, limit_key: (order: Order) => order.customer };
const mail = jobType({ ...ofOrder, type: 'mail', task_id: ({ id }) => id, scope_ids: true });
const pdf = jobType({ ...ofOrder, type: 'pdf', task_id: ({ id }) => id, scope_ids: true });
const report = jobType({ type: 'report', node_group: 'shop', task_id: 'report', cron_expression: '0 2 * * *' });

/** An order from 1,000 on gets its invoice only if someone approves within three days. */
function invoiceOf(order: Order) {
  if (order.cents < 100_000) return pdf.job(order);
  const check = { name: 'check', job: { wait: { approval: true, timeout: '3d' } } };
  const steps = [check, { name: 'pdf', after: ['check'], job: pdf.step(order) }];
  return { task_id: `check-${order.id}`, node_group: 'shop', workflow: { steps } };
}

export const runnersOf = (db: Database, { sendMail, savePdf }: Outside): Runners => ({
  ...mail.runner(({ id, customer }) => sendMail(customer, `Thank you for order ${id}.`)),
  ...pdf.runner(({ id, cents }) => savePdf(`invoice-${id}.pdf`, `Order ${id}: ${(cents / 100).toFixed(2)}`)),
  ...report.runner(() => sendMail('boss@example.com', `${db.prepare('SELECT 1 FROM orders').all().length} orders`)),
});

export async function openShop(db: Database, client: JobClient) {
  db.exec('CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer text, cents integer)');
  db.exec(outboxSchema('sqlite'));
  client.relay({ dialect: 'sqlite', query: (sql, values) => db.prepare(sql).all(values) });
  await client.limits.setGroup({ node_group: 'shop', key_max_running: 1 });
  await client.apply({ owner: 'shop', revision: 1, jobs: [report.job(null)] });
  const place = db.transaction((order: Order) => {
    const enqueue = db.prepare('INSERT INTO lts_submit (node_group, job) VALUES (:node_group, :job)');
    for (const job of [mail.job(order), invoiceOf(order)]) enqueue.run(outboxRow(job));
    db.prepare('INSERT INTO orders VALUES (:id, :customer, :cents)').run(order);
  });
  return {
    place: (order: Order) => place.immediate(order),
    approve: (id: number) =>
      client.workflows.approve({ task_id: `check-${id}`, node_group: 'shop' }, { step: 'check' }),
  };
}
