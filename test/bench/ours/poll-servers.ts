import { type OwnServer, serverFolder } from '../../kit/own-server.ts';
import { lastingPort } from '../../kit/ports.ts';
import { storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { reachable, serviceOf, startTrackers } from './servers.ts';

/** The addresses of a tracker, a gateway and a console. */
export interface PollServers {
  tracker: string;
  gateway: string;
  /** The gateway's port for JSON. */
  json: string;
  pages: string;
  /** Undefined on SQLite. */
  postgresUrl: string | undefined;
  stop(): Promise<void>;
}

/** Starts the servers of workers that poll, each in a process of its own. */
export async function startPollServers(options: Options): Promise<PollServers> {
  const trackers = await startTrackers({ ...options, parent: storeParent() });
  const [tracker = ''] = trackers.addresses;
  const servers: OwnServer[] = [];
  const serve = async (name: string, args: (folder: string) => string[]): Promise<string> => {
    const [port, folder] = [await lastingPort(), serverFolder(`lts-${name}`, storeParent())];
    servers.push(serviceOf(name, port, folder, args(folder)));
    await servers.at(-1)?.ready(() => reachable(port));
    return `127.0.0.1:${port}`;
  };
  const json = `127.0.0.1:${await lastingPort()}`;
  const gateway = await serve('job-client', (folder) => [
    '--trackers',
    tracker,
    '--data-dir',
    folder,
    '--http-listen',
    json,
  ]);
  const pages = await serve('console', () => ['--target', gateway]);
  const stop = async (): Promise<void> => {
    for (const server of servers.toReversed()) await server.stop();
    await trackers.stop();
  };
  return { tracker, gateway, json, pages, postgresUrl: trackers.postgres?.url, stop };
}
