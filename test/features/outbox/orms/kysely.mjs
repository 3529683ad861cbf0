import { CamelCasePlugin, CompiledQuery, Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { check, url } from './check.mjs';

const pool = new pg.Pool({ connectionString: url });
const db = new Kysely({ dialect: new PostgresDialect({ pool }), plugins: [new CamelCasePlugin()] });
await check({
  migrate: (sql) => db.executeQuery(CompiledQuery.raw(sql)),
  transaction: (work) => db.transaction().execute(work),
  insert: (tx, sql, values) => tx.executeQuery(CompiledQuery.raw(sql, values)),
  query: async (sql, values) => (await db.executeQuery(CompiledQuery.raw(sql, values))).rows,
});
await db.destroy();
