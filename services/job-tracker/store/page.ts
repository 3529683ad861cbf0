import type { InstanceFilter } from './status-store.ts';

/**
 * Maximum size of the texts in a page. The page ends with the row that exceeds it, because an answer must fit into a
 * message of 4 MiB.
 */
export const pageBytes = 2 * 1024 * 1024;
/** Approximate size of a row without its text. */
export const rowBytes = 256;

/** Returns the rows up to the limits. `full` means that there may be more. */
export function page<T>(
  rows: Iterable<T>,
  limit: number,
  textOf: (row: T) => string | Buffer | null,
): { rows: T[]; full: boolean } {
  const taken: T[] = [];
  let bytes = 0;
  for (const row of rows) {
    taken.push(row);
    bytes += rowBytes + Buffer.byteLength(textOf(row) ?? '');
    if (taken.length === limit || bytes >= pageBytes) return { rows: taken, full: true };
  }
  return { rows: taken, full: false };
}

/** Returns a page for a number of tasks, by their keys. A task may have two rows. */
export function pageByTask<T extends { taskKey: string }, R>(
  found: readonly T[],
  limit: number,
  toRow: (row: Omit<T, 'taskKey'>) => R,
): { rows: R[]; nextAfter: string | undefined } {
  const tasks = new Set(found.map(({ taskKey }) => taskKey)).size;
  return {
    rows: found.map(({ taskKey: _taskKey, ...row }) => toRow(row)),
    nextAfter: tasks < limit ? undefined : found.at(-1)?.taskKey,
  };
}

/** Whether the filter selects all instances. */
export function isOpen(filter: InstanceFilter): boolean {
  const { nodeGroup, taskId, states, type = '', worker = '', from, until, inBackoff } = filter;
  return (
    !inBackoff &&
    [nodeGroup, taskId, type, worker].every((name) => name === '') &&
    states.length === 0 &&
    from === undefined &&
    until === undefined
  );
}
