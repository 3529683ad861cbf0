import type { InstanceRow } from '../status-store.js';

/** The columns of the running attempt of an instance, or of the one with which it has ended. */
export interface LastAttemptColumns {
  lastWorker: string | null;
  assignedAt: number | null;
}

export function lastAttemptOf({ lastWorker, assignedAt }: LastAttemptColumns): Pick<InstanceRow, 'lastAttempt'> {
  return lastWorker === null ? {} : { lastAttempt: { worker: lastWorker, assignedAt: assignedAt ?? 0 } };
}
