import { afterAll, beforeAll } from 'vitest';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { describeNames } from './names-suite.ts';

let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());

describeNames(() => ({ store: 'postgres', postgresUrl: postgres.url, partitions: 2 }));
