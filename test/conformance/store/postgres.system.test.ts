import { afterAll } from 'vitest';
import { queueStoreConformance } from './suite.ts';
import { SharedPostgres } from './postgres/fixture.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

queueStoreConformance('PostgreSQL', () => server.prepared());
