import { queueStoreConformance } from './suite.ts';
import { SqliteFixture } from './sqlite/fixture.ts';

queueStoreConformance('SQLite', async () => new SqliteFixture());
