import { sql } from 'drizzle-orm';
import { bigint, index, integer, pgTable, text } from 'drizzle-orm/pg-core';

const now = sql`((EXTRACT(epoch FROM clock_timestamp()) * (1000)::numeric))::bigint`;

export const ltsOutbox = pgTable(
  'lts_outbox',
  {
    seq: bigint('seq', { mode: 'number' }).primaryKey().generatedAlwaysAsIdentity(),
    instanceId: text('instance_id').notNull(),
    nodeGroup: text('node_group').notNull(),
    taskId: text('task_id').notNull(),
    createdAt: bigint('created_at', { mode: 'number' }).notNull().default(now),
    error: text('error'),
    size: integer('size').notNull(),
    job: text('job').notNull(),
  },
  ({ seq }) => [
    index('lts_outbox_waiting')
      .on(seq)
      .where(sql`(error IS NULL)`),
  ],
);

export const ltsOutboxRelay = pgTable('lts_outbox_relay', {
  id: integer('id').primaryKey(),
  holder: text('holder').notNull(),
  until: bigint('until', { mode: 'number' }).notNull(),
});
