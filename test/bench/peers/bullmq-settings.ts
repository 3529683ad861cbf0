import * as onRedis from 'bullmq';
import { importExtraPeer } from './extra-peers.js';

/** How BullMQ is run. */
export interface BullmqSettings {
  /** Redis, or the options of a pool of connections to PostgreSQL. */
  server: { host: string; port: number } | { connectionString: string; migrate: true; max: number };
  /** Jobs that one worker runs at the same time. */
  concurrency: number;
}

export const queueName = 'bench';

/** The payload of a job. */
export interface BullmqPayload {
  number: number;
  data: string;
}

type Library = typeof onRedis;
type WithBackends = Library & { createPostgresBackend: unknown; setDefaultBackendFactory(factory: unknown): void };

/** Returns the version of the library for a server. */
export async function libraryFor(server: BullmqSettings['server']): Promise<Library> {
  if ('host' in server) return onRedis;
  const { default: library } = (await importExtraPeer('bullmq')) as { default: WithBackends };
  library.setDefaultBackendFactory(library.createPostgresBackend);
  return library;
}
