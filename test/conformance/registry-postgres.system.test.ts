import { startPostgres } from '../kit/postgres.ts';
import { postgresRegistries } from './registry-on-postgres.ts';
import { registryConformance } from './registry.ts';

registryConformance('PostgreSQL', async () => {
  const server = await startPostgres();
  const registries = await postgresRegistries(server.url);
  return { ...registries, close: () => registries.close().then(() => server.stop()) };
});
