import { DataSource } from 'typeorm';
import { check, url } from './check.mjs';

const dataSource = await new DataSource({ type: 'postgres', url }).initialize();
await check({
  migrate: (sql) => dataSource.query(sql),
  transaction: (work) => dataSource.transaction(work),
  insert: (tx, sql, values) => tx.query(sql, values),
  query: (sql, values) => dataSource.query(sql, values),
});
await dataSource.destroy();
