import type { Clock } from '../../../../../shared/time/clock.js';
import { withDeadline } from '../../../../../shared/time/deadline.js';
import { failureOf, PgFailure } from '../pg-errors.js';

/** A connection to a server that accepts writes. */
export interface Writable<C> {
  connection: C;
  timeline: number | undefined;
}

/** Time for the other hosts to answer after the first that accepts writes. */
const othersTimeoutMs = 1_000;

/** The highest timeline that this process has seen, by the name of a store. */
const highest = new Map<string, number>();

/**
 * Chooses among the connections to all hosts of a store, and closes the others. A former primary that is started again
 * accepts writes too, so the highest timeline wins, and a process never goes back to a lower one.
 */
export async function choosePrimary<C extends { close(): Promise<void> }>(
  server: string,
  tries: readonly Promise<Writable<C>>[],
  clock: Clock,
): Promise<C> {
  const found: Writable<C>[] = [];
  const all = Promise.allSettled(tries.map(async (each, at) => (found[at] = await each)));
  await Promise.any(tries).catch(({ errors }: { errors: unknown[] }) => {
    throw errors.find((error) => failureOf(server, error, false).kind === 'denied') ?? errors[0];
  });
  await withDeadline(all, othersTimeoutMs, 'connecting', clock).catch(() => undefined);
  const best = (): Writable<C> | undefined => {
    const answered = found.filter(Boolean);
    const newest = Math.max(highest.get(server) ?? 0, ...answered.map(({ timeline = 0 }) => timeline));
    highest.set(server, newest);
    return answered.find(({ timeline = newest }) => timeline === newest);
  };
  const chosen = best() ?? (await all.then(best));
  void all.then(() => found.forEach((each) => each === chosen || void each.connection.close()));
  if (chosen !== undefined) return chosen.connection;
  const text = `store ${server}: only a former primary accepts writes; start the newer server, or restart this process to go back to the former`;
  throw new PgFailure('STORE_FAILED', text, { rolledBack: true, kind: 'away' });
}
