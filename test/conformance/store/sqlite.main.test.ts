import { queueStoreConformance } from './suite.js';
import { SqliteFixture } from './sqlite/fixture.js';

queueStoreConformance('SQLite', async () => new SqliteFixture());
