import { sql as template } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { check, url } from './check.mjs';

const db = drizzle(url);
await check({
  migrate: (sql) => db.execute(sql),
  transaction: (work) => db.transaction(work),
  insert: (tx, sql, values) => tx.execute(template(sql.split(/\$\d/), ...values)),
  query: async (sql, values) => (await db.execute(template(sql.split(/\$\d/), ...values))).rows,
});
await db.$client.end();
