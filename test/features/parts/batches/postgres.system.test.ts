import pg from 'pg';
import { afterAll, beforeAll, it } from 'vitest';
import { type Postgres, startPostgres } from '../../../kit/postgres.ts';
import { expectColumn, faults, nodeWorker } from './table.ts';
import { rows } from './rows.ts';

let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());

it.each(faults.filter((fault) => fault !== 'none'))(
  'the styles of runParts on PostgreSQL, with the fault: %s',
  async (fault) => {
    const pool = new pg.Pool({ connectionString: postgres.url });
    await pool.query(`CREATE DATABASE with_${fault}`);
    await pool.end();
    const store = new URL(`/with_${fault}`, postgres.url).href;
    await expectColumn(fault, { rows, store, start: nodeWorker(new URL('styles.js', import.meta.url)) });
  },
);
