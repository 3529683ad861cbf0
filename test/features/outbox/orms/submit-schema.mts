import { sql } from 'drizzle-orm';
import { bigint, check, index, integer, pgTable, text } from 'drizzle-orm/pg-core';

const now = sql`((EXTRACT(epoch FROM clock_timestamp()) * (1000)::numeric))::bigint`;

export const ltsSubmit = pgTable(
  'lts_submit',
  {
    seq: bigint({ mode: 'number' }).primaryKey().generatedAlwaysAsIdentity(),
    node_group: text().notNull(),
    job: text().notNull(),
    nonce: text()
      .notNull()
      .default(sql`gen_random_uuid()`),
    created_at: bigint({ mode: 'number' }).notNull().default(now),
    instance_id: text(),
    error: text(),
  },
  ({ seq }) => [
    check('lts_submit_is_json', sql`(job)::json IS NOT NULL`),
    index('lts_submit_waiting')
      .on(seq)
      .where(sql`(error IS NULL)`),
  ],
);

export const ltsOutboxRelay = pgTable('lts_outbox_relay', {
  id: integer().primaryKey(),
  holder: text().notNull(),
  until: bigint({ mode: 'number' }).notNull(),
});
