import * as bullmq from 'bullmq';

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

/** Returns the library, set up for a server. */
export function libraryFor(server: BullmqSettings['server']): typeof bullmq {
  if (!('host' in server)) bullmq.setDefaultBackendFactory(bullmq.createPostgresBackend);
  return bullmq;
}
