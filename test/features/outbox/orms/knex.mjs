import createKnex from 'knex';
import { check, url } from './check.mjs';

const knex = createKnex({ client: 'pg', connection: url });
await check({
  migrate: (sql) => knex.raw(sql),
  transaction: (work) => knex.transaction(work),
  insert: (tx, sql, values) => tx.raw(sql.replaceAll(/\$\d/g, '?'), values),
  query: async (sql, values) => (await knex.raw(sql.replaceAll(/\$\d/g, '?'), values)).rows,
});
await knex.destroy();
