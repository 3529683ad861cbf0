import { DataSource } from 'typeorm';
import { check } from './check.mjs';

const options = { type: 'better-sqlite3', database: 'shop.db', enableWAL: true };
const dataSource = await new DataSource(options).initialize();
const relaySource = await new DataSource({ ...options, timeout: 0 }).initialize();
await check({
  dialect: 'sqlite',
  migrate: (sql) => dataSource.query(sql),
  transaction: (work) => dataSource.transaction(work),
  insert: (tx, sql, values) => tx.query(sql, values),
  query: (sql, values) => relaySource.query(sql, values),
});
await relaySource.destroy();
await dataSource.destroy();
