import { join } from 'node:path';
import type { Contender } from '../contender.ts';
import { ProcessContender } from '../frame/process-contender.ts';
import { startMonitoredTrackers } from '../ours/monitored-trackers.ts';
import { type RelayedTrackers, startRelayedTrackers } from '../ours/relayed-trackers.ts';
import type { LtsSettings } from '../ours/settings.ts';
import { startTrackers, type Trackers, type TrackersOptions } from '../ours/servers.ts';

/** Number of slots over all groups. Fewer limit the rate, more do not raise it. */
const maxSlots = 4_000;

interface LtsOptions extends TrackersOptions, Pick<LtsSettings, 'parked'> {
  groups: number;
  /** A lower number of slots over all groups. */
  slots?: number;
  /** Suffix of its name in the report, such as "no delay". */
  variant?: string;
  /** Whether the trackers are monitored as in production. */
  withMonitoring?: boolean;
  /** Whether the workers connect through a gateway. */
  withRelay?: boolean;
  /** Is called with the trackers once they run. */
  onStart?: (trackers: Trackers) => void;
}

/** LTS: the trackers as users start them, and the client and the worker in processes of their own. */
export function lts(options: LtsOptions): Contender {
  return new ProcessContender<LtsSettings, LtsSettings>({
    name: ['light-task-scheduler'].concat(options.variant ?? []).join(', '),
    fastestInFlight: 8,
    startServers: async () => {
      const start = options.withMonitoring === true ? startMonitoredTrackers : startTrackers;
      const trackers: RelayedTrackers = await (options.withRelay === true ? startRelayedTrackers : start)(options);
      options.onStart?.(trackers);
      const { addresses, gateway, folder, access, servers, postgres, stop } = trackers;
      const { groups, parked, root, slots = maxSlots } = options;
      const workThreads = Math.min(slots, maxSlots);
      const settings: LtsSettings = { trackers: addresses, gateway, root, folder, groups, workThreads, parked };
      const as = (name: string): LtsSettings =>
        access === undefined ? settings : { ...settings, access: join(access, name) };
      const pids = [...servers, ...(postgres === undefined ? [] : [postgres])].map(({ pid }) => pid);
      return { producer: as('admin'), worker: as('worker'), pids, stop };
    },
    producerScript: new URL('../ours/producer.js', import.meta.url),
    workerScript: new URL('../ours/worker.js', import.meta.url),
  });
}
