// Inserts into lts_submit with Drizzle and Prisma. The test also checks the types of this file.
import assert from 'node:assert/strict';
import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from '@prisma/client';
import { drizzle } from 'drizzle-orm/node-postgres';
import { JobClient, type JobInput, outboxRow } from 'light-task-scheduler/client';
import { ltsSubmit } from './submit-schema.mjs';

const url = process.env['DATABASE_URL'] ?? '';
// The scheduler starts after this program.
const client = new JobClient({ gateway: process.env['GATEWAY'] ?? '', log: false });
const db = drizzle(url);
const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });

const transactions = {
  drizzle: (job: JobInput, end: () => void) =>
    db.transaction(async (tx) => {
      await client.submit(job, { db: (row) => tx.insert(ltsSubmit).values(row) });
      end();
    }),
  prisma: (job: JobInput, end: () => void) =>
    prisma.$transaction(
      async (tx) => {
        await client.submit(job, { db: tx });
        await tx.lts_submit.create({ data: outboxRow({ ...job, task_id: 'row', payload: 'prisma row' }) });
        end();
      },
      { maxWait: 600_000, timeout: 600_000 },
    ),
};

for (const [name, transaction] of Object.entries(transactions)) {
  const mail = (text: string): JobInput => ({ task_id: text, node_group: 'shop', type: 'mail', payload: text });
  await assert.rejects(
    transaction(mail(`${name} rolled back`), () => assert.fail('no stock')),
    /no stock/,
  );
  await transaction(mail(`${name} committed`), () => undefined);
}
assert.throws(() => client.submit({ task_id: 'outside', node_group: 'shop' }, { db: prisma }), /db is no transaction/);
await client.close();
await prisma.$disconnect();
await db.$client.end();
