import { once } from 'node:events';
import { BroadcastChannel, setEnvironmentData } from 'node:worker_threads';
import { type Address, formatAddress } from '../config/address.ts';
import { cannotListen } from '../grpc/listen.ts';
import { startThread } from '../start-thread.ts';
import { type Phase, probeChannel, type ProbeReport } from './probe-reports.ts';

export interface Probes {
  readonly origin: string;
  enter(phase: Phase): void;
}

/** Serves `/healthz` and `/readyz` until the process ends. Call it before the services start. Rejects with CONFIG_INVALID. */
export async function serveProbes(listen: Address): Promise<Probes> {
  const thread = startThread(new URL('probe-thread.js', import.meta.url), { workerData: listen, execArgv: [] });
  const [port] = (await once(thread, 'message').catch((error: Error) => {
    throw cannotListen(listen.host, listen.port, error);
  })) as [number];
  thread.unref();
  setEnvironmentData(probeChannel, true);
  const channel = new BroadcastChannel(probeChannel).unref();
  return {
    origin: `http://${formatAddress({ host: listen.host, port })}`,
    enter: (phase) => channel.postMessage({ phase } satisfies ProbeReport),
  };
}
