import cls from 'cls-hooked';
import { Sequelize } from 'sequelize';
import { check, url } from './check.mjs';

Sequelize.useCLS(cls.createNamespace('shop'));
const sequelize = new Sequelize(url, { logging: false });
const recipe = {
  migrate: (sql) => sequelize.query(sql),
  transaction: (work) => sequelize.transaction(work),
  insert: (tx, sql, values) => sequelize.query(sql, { bind: values, transaction: tx }),
  query: (sql, values) => sequelize.query(sql, { bind: values, type: 'SELECT', transaction: null }),
};
await check(recipe);

// Without its options, a query joins the transaction of its async context and returns [rows, metadata].
const query = (sql, values) => sequelize.query(sql, { bind: values });
await check({ ...recipe, query, insert: (_tx, sql, values) => query(sql, values) });
await sequelize.close();
