import { afterAll } from 'vitest';
import { queueStoreConformance } from './suite.js';
import { SharedPostgres } from './postgres/fixture.js';

const server = new SharedPostgres();
afterAll(() => server.stop());

queueStoreConformance('PostgreSQL', () => server.prepared());
