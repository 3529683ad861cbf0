import { afterAll, beforeAll } from 'vitest';
import { type Postgres, startPostgres } from '../../kit/postgres.js';
import { describeNames } from './names-suite.js';

let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());

describeNames(() => ({ store: 'postgres', postgresUrl: postgres.url, partitions: 2 }));
