import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { Child } from './child.ts';

/** Where the servers of a contender are. */
export interface Place {
  /** Folder for their files. */
  parent: string;
  /** Delay in each direction between a server and its clients, in milliseconds. */
  delay?: number;
}

export interface Relay {
  port: number;
  stop: () => Promise<void>;
}

/** Returns the port that leads to another with a delay. Without one, that is the port itself. */
export async function startRelay(port: number, delayMs = 0): Promise<Relay> {
  if (delayMs === 0) return { port, stop: () => Promise.resolve() };
  const child = new Child(new URL('./relay-process.js', import.meta.url));
  return { port: await child.call('open', { port, delayMs }), stop: () => child.end() };
}

/** Starts a PostgreSQL. `url` leads to it with the delay. */
export async function startDistantPostgres(
  { parent, delay }: Place,
  settings: Record<string, string> = {},
): Promise<{ server: Postgres; url: string; stop: Relay['stop'] }> {
  const server = await startPostgres({ parent, settings });
  const relay = await startRelay(server.port, delay);
  const url = server.url.replace(`:${server.port}`, `:${relay.port}`);
  return { server, url, stop: () => relay.stop().then(() => server.stop()) };
}
