/*
 * Chooses who gets a run whose payload a worker could not read. It fails only when all workers have tried. The order merely
 * saves attempts: during a deployment, the processes of the other release have started later, or earlier.
 */
import type { Worker } from './worker.ts';

/** Maximum workers that try one payload in a row. It ends the search while new processes keep starting. */
const maxReaders = 1_000;

/**
 * Returns the workers that may try next. The list is empty while the run waits for a worker that may be restarting, and
 * undefined if nobody is left.
 *
 * @param fitting workers that may run the job, also those that are away
 * @param unreadBy the workers that could not read the payload, by `readerId`
 */
export function nextReaders(fitting: readonly Worker[], unreadBy: readonly string[]): readonly Worker[] | undefined {
  if (unreadBy.length >= maxReaders) return undefined;
  const hasTried = new Set(unreadBy);
  const present = fitting.filter(({ available }) => available);
  const untried = present.filter(({ readerId }) => !hasTried.has(readerId));
  if (untried.length === 0) {
    const nodes = new Set(present.map(({ identity }) => identity.nodeId));
    return fitting.some((worker) => worker.mayReturn && !nodes.has(worker.identity.nodeId)) ? [] : undefined;
  }
  const starts = fitting.filter(({ readerId }) => hasTried.has(readerId)).map(startOf);
  const [first, last] = [Math.min(...starts), Math.max(...starts)];
  const newer = untried.filter((worker) => startOf(worker) > last);
  const older = untried.filter((worker) => startOf(worker) < first);
  return [newer, older].find(({ length }) => length > 0) ?? untried;
}

function startOf({ startedAt, since }: Worker): number {
  return startedAt || since;
}
