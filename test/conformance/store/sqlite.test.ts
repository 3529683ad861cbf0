import { queueStoreConformance } from './suite.js';
import { SqliteBench } from './sqlite/fixture.js';

queueStoreConformance('SQLite', async () => new SqliteBench());
