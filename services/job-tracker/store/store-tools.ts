import type { Member, RegistryKind } from '../../../shared/registry/registry.ts';
import type { StoreIdentity } from './queue-store.ts';
import type { Loss } from './rewinds.ts';

/** Result of a check. */
export interface StoreReport {
  /** Location of the store for messages, without secrets. */
  store: string;
  identity: StoreIdentity;
  /** Number of the last migration that ran. */
  schema: number;
  /** The registry that the store names. Empty if it names none yet. */
  registry: string;
  /** The problems, a sentence each. Empty if there are none. */
  problems: string[];
}

export interface AdoptOptions {
  /** An epoch that workers may have seen, although the store has only lower ones. */
  seenEpoch: number;
  /** Whether to pause all groups. */
  paused: boolean;
  /** Whether to adopt even a former primary. */
  force?: boolean;
  now: number;
}

/** The state of a store after its adoption. */
export interface AdoptedStore {
  epoch: number;
  /** Time of its last commit. 0 if it has none. */
  lastCommitAt: number;
  /** Numbers of the runs that it shows on workers, and of the runs and schedules that are due. */
  executing: number;
  dueRuns: number;
  dueSchedules: number;
  /** The groups that the adoption has paused, without those that were paused before. */
  pausedGroups: string[];
  /** Groups that were paused already. */
  pausedBefore: string[];
}

/** Tools for operators. They work beside a running tracker. Each call opens and closes the store itself. */
export interface StoreTools {
  /** Checks the whole store and changes nothing. Rejects with STORE_FOREIGN, STORE_NEWER, STORE_FAILED, NOT_FOUND. */
  check(): Promise<StoreReport>;
  /** Copies the store as it is at one moment to a new file. Rejects with INVALID_ARGUMENT if the file exists. */
  backup(file: string): Promise<void>;
  /** Runs all migrations, including those that remove what older releases need. Returns their names. */
  migrate(): Promise<string[]>;
  /**
   * Records a rewind and raises all epochs, so that workers and clients that remember a later state of the store follow
   * it again. An active owner is fenced and takes its partitions again. A registry in the store forgets its trackers.
   */
  adopt(options: AdoptOptions): Promise<AdoptedStore>;
  /** Ends the problem STORE_REWOUND. Returns the losses that were open. */
  acknowledge(): Promise<Loss[]>;
  /** Returns the live trackers of a registry in the store itself. Empty if there is no such registry, or no store. */
  trackers(): Promise<readonly Member[]>;
  /**
   * Names the registry of the trackers, and returns the one before. Unless forced, a change rejects with
   * TRACKERS_RUNNING while trackers hold partitions. Rejects with NOT_FOUND without a store.
   */
  setRegistry(kind: RegistryKind, force: boolean): Promise<string | undefined>;
}
