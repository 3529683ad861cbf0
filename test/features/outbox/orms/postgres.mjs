import postgres from 'postgres';
import { check, url } from './check.mjs';

const db = postgres(url, { transform: postgres.camel });
await check({
  migrate: (sql) => db.unsafe(sql),
  transaction: (work) => db.begin(work),
  insert: (tx, sql, values) => tx.unsafe(sql, values),
  query: (sql, values) => db.unsafe(sql, values),
});
await db.end();
