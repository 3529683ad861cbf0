import { randomUUID } from 'node:crypto';
import { BroadcastChannel, getEnvironmentData } from 'node:worker_threads';
import { systemClock } from '../time/clock.ts';
import { every } from '../time/every.ts';

/** The health of a service. An empty reason means that all is well. */
export interface ServiceHealth {
  /** The reason why it accepts no work. */
  unready: string;
  /** The reason why it needs a restart. */
  failure?: string;
}

export type Phase = 'starting' | 'running' | 'shutting down';

/** A message to the thread of the probes. A service that has ended has no health. */
export type ProbeReport = { phase: Phase } | { id: string; health?: ServiceHealth };

/** Name of the channel, and of the flag by which all threads know that the process serves probes. */
export const probeChannel = 'lts-probes';
const reportIntervalMs = 250;

/** Reports the health of a service from the thread that does its work. Does nothing if the process serves no probes. */
export function reportToProbes(health: () => ServiceHealth): { close(): void } {
  if (getEnvironmentData(probeChannel) !== true) return { close: () => undefined };
  const id = randomUUID();
  const channel = new BroadcastChannel(probeChannel).unref();
  const report = (): void => channel.postMessage({ id, health: health() } satisfies ProbeReport);
  const timer = every(systemClock, reportIntervalMs, report);
  report();
  let isClosed = false;
  return {
    close: () => {
      if (isClosed) return;
      isClosed = true;
      timer.cancel();
      channel.postMessage({ id } satisfies ProbeReport);
      channel.close();
    },
  };
}
