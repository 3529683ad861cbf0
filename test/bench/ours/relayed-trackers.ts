import { serverFolder } from '../../kit/own-server.ts';
import { lastingPort } from '../../kit/ports.ts';
import { reachable, serviceOf, startTrackers, type Trackers, type TrackersOptions } from './servers.ts';

export interface RelayedTrackers extends Trackers {
  /** host:port of the gateway for the workers. */
  gateway?: string;
}

/** Starts the trackers and a gateway, whose CPU time counts as that of a server. */
export async function startRelayedTrackers(options: TrackersOptions): Promise<RelayedTrackers> {
  const trackers = await startTrackers(options);
  const [port, folder] = [await lastingPort(), serverFolder('lts', options.parent)];
  const gateway = serviceOf('job-client', port, folder, [
    '--trackers',
    trackers.addresses.join(),
    '--data-dir',
    folder,
  ]);
  const stop = async (): Promise<void> => {
    await gateway.stop();
    await trackers.stop();
  };
  try {
    await gateway.ready(() => reachable(port));
  } catch (error) {
    await stop();
    throw error;
  }
  return { ...trackers, gateway: `127.0.0.1:${port}`, servers: [...trackers.servers, gateway], stop };
}
