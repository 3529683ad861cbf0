import type { ServerAccess } from '../../shared/access/server-access.ts';
import type { LtsError } from '../../shared/errors/lts-error.ts';
import type { Logger } from '../../shared/log/logger.ts';
import type { Member, Registry } from '../../shared/registry/registry.ts';
import type { Clock } from '../../shared/time/clock.ts';
import type { SendNotice } from './operations/alerts/channels/notice.ts';
import type { JobTrackerConfig } from './config.ts';
import type { TestSizes } from './core/queue/owned-groups.ts';
import type { QueueStore } from './store/queue-store.ts';
import type { ProbeAddress } from './cluster/membership/probe-address.ts';
import type { OwnershipEvents } from './core/ownership/ownership-ports.ts';

/** Ports and settings of a tracker. */
export interface TrackerPorts {
  config: Pick<
    JobTrackerConfig,
    | 'cluster'
    | 'pingInterval'
    | 'backlogLimit'
    | 'maxParts'
    | 'stallAfter'
    | 'readyInMemory'
    | 'retention'
    | 'retentionSize'
    | 'auditRetention'
    | 'diskReserve'
    | 'sessionTimeout'
  > & {
    partitions: number;
    /** The value of --lost-after, in milliseconds. */
    grace: number;
    worthSending?: number;
    minStartRate?: number | undefined;
    /** A test scheduler sends no tasks ahead, because they would wait for the test to move the time. */
    sendsAheadInPlayedTime?: boolean;
    fewRows?: TestSizes | undefined;
  };
  store: QueueStore;
  /** Rejects if the store must not be opened, or not yet. */
  beforeOpen?: (() => Promise<void>) | undefined;
  registry: Registry;
  /** Token checks and warnings. Undefined without an access folder. */
  access?: Pick<ServerAccess, 'tokens' | 'warnings'> | undefined;
  /** Whether several trackers share the partitions: not on a store with one writer. */
  spread: boolean;
  /** Whether there is no registry of other trackers, so that there must be none. */
  alone: boolean;
  incarnation: string;
  clock: Clock;
  /** Makes a UUIDv7 of this time. */
  newId: (now: number) => string;
  log: Logger;
  sendNotice: SendNotice;
  /** Missing if the address of this tracker needs no check. */
  probeAddress?: ProbeAddress | undefined;
  /** Returns the address of the console, for the links in notices. */
  consoleUrl?: () => string;
  /** Called when the store has failed permanently, so that this process cannot continue. */
  onFailed(error: LtsError): void;
}

/** Callbacks of a tracker's life cycle for its components. */
export interface TrackerLife extends OwnershipEvents {
  /** Returns the member, or undefined until the tracker has joined the election. */
  member: () => Member | undefined;
  /** Whether the process with this incarnation is in the registry. */
  isLive(incarnation: string): boolean;
  clockJumped(byMs: number): void;
  /** Called when the store has gone back in time, or may have. */
  rewound(): void;
  /** Called when a tracker may have become reachable or unreachable. */
  membersChanged(): void;
}
