import { join } from 'node:path';
import { serverFolder } from '../../kit/own-server.ts';
import { lastingPort } from '../../kit/ports.ts';
import { reachable, serviceOf } from '../ours/servers.ts';

/** A running console with its gateway. */
export interface Console {
  /** Address with a slash at the end. */
  url: string;
  stop: () => Promise<void>;
}

/** Starts a gateway for these trackers, and a console, as users start them. */
export async function startConsole(parent: string, trackers: readonly string[]): Promise<Console> {
  const [gatewayPort, port] = [await lastingPort(), await lastingPort()];
  const folder = serverFolder('lts-gateway', parent);
  const data = ['--trackers', trackers.join(','), '--data-dir', join(folder, 'data')];
  const gateway = serviceOf('job-client', gatewayPort, folder, data);
  const target = ['--target', `127.0.0.1:${gatewayPort}`];
  const site = serviceOf('console', port, serverFolder('lts-console', parent), target);
  const stop = async (): Promise<void> => {
    await site.stop();
    await gateway.stop();
  };
  try {
    await gateway.ready(() => reachable(gatewayPort));
    await site.ready(() => reachable(port));
    return { url: `http://127.0.0.1:${port}/`, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Calls a method as a page does, and returns the text of the answer. */
export async function post(url: string, method: string, request: object): Promise<string> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`${url}lts.v1.${method}`, { method: 'POST', headers, body: JSON.stringify(request) });
  if (!answer.ok) throw new Error(`${method}: ${await answer.text()}`);
  return answer.text();
}
