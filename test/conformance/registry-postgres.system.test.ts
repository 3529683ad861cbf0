import { startPostgres } from '../kit/postgres.js';
import { postgresRegistries } from './registry-on-postgres.js';
import { registryConformance } from './registry.js';

registryConformance('PostgreSQL', async () => {
  const server = await startPostgres();
  const registries = await postgresRegistries(server.url);
  return { ...registries, close: () => registries.close().then(() => server.stop()) };
});
