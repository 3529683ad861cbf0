import type { Execution } from '../queue/owned-groups.ts';
import type { Worker } from './worker.ts';

/** Callbacks for the components that depend on workers. */
export interface DirectoryEvents {
  /** Slots of the group may be free, or attempts may have to be sent again. */
  slotsChanged(group: string): void;
  /** The attempt was lost with its worker. */
  lost(execution: Execution): void;
  /** The attempt never began, because its worker left with a Goodbye. */
  unstarted(execution: Execution): void;
  /** A worker has connected or reconnected, and may get tasks. */
  joined?(): void;
  /** The stream of a worker has ended, with a Goodbye (`graceful`) or without. */
  left?(worker: Worker, graceful: boolean): void;
  /** A difference between worker and store was found and repaired. */
  repaired(kind: 'ATTEMPT_RESENT' | 'WORKER_ASKED', fields: Record<string, unknown>): void;
}

/** Identity and times that the tracker sends to its workers. */
export interface DirectorySettings {
  trackerId(): string;
  storeId(): string;
  isDrained(nodeId: string, group: string): boolean;
  graceMs: number;
  pingIntervalMs: number;
}
