import type { GroupQueue } from '../queue/owned-groups.ts';
import { maxReadyPerKey } from '../../store/key-store.ts';
import { freeSlotsOf, type Worker } from './worker.ts';

/** Bounds the work of one turn. */
const maxRoom = 512;

/**
 * Returns how many runs of a lone key would start at once, and so would not wait ahead of another key's next job. Free
 * slots do not count while a limit or ready runs show that they cannot be used.
 */
export function roomForKey(group: GroupQueue, workers: Iterable<Worker>): number {
  if (group.heldByKey <= maxReadyPerKey || group.gate.isLimited || group.ready.size > 0) return 0;
  let free = 0;
  for (const worker of workers) if ((free += freeSlotsOf(worker)) >= maxRoom) return maxRoom;
  return free;
}
