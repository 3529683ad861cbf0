import type { Clock } from '../../../../../shared/time/clock.js';
import { withDeadline } from '../../../../../shared/time/deadline.js';
import { failureOf, PgFailure } from '../pg-errors.js';

/*
 * A former primary that keeps running, or is started again, accepts writes too. So the highest timeline wins, and a
 * process never goes back to a lower one. A new installation, as after pg_upgrade, counts its timelines anew.
 */

/** The number that grows with each promotion, and the name of the store and installation in which it counts. */
export interface Timeline {
  family: string;
  number: number;
}

/** Time for the other hosts to answer after the first that accepts writes. */
const othersTimeoutMs = 1_000;

/** The highest timeline that this process has seen, by family. */
const highest = new Map<string, number>();

export function noteTimeline({ family, number }: Timeline): void {
  highest.set(family, Math.max(number, highest.get(family) ?? 0));
}

export function isFormer(timeline: Timeline | undefined): boolean {
  return timeline !== undefined && timeline.number < (highest.get(timeline.family) ?? 0);
}

export class OnlyFormerPrimary extends PgFailure {
  constructor(server: string) {
    const text = `store ${server}: only a former primary accepts writes; stop it and start the newer server, or restart this process to go back to the former`;
    super('STORE_FAILED', text, { rolledBack: true, kind: 'away' });
  }
}

/** Chooses among the connections to all hosts of a store, and closes the others. */
export async function choosePrimary<C extends { timeline: Timeline | undefined; close(): Promise<void> }>(
  server: string,
  tries: readonly Promise<C>[],
  clock: Clock,
): Promise<C> {
  const found: C[] = [];
  const all = Promise.allSettled(tries.map(async (each, at) => (found[at] = await each)));
  await Promise.any(tries).catch(({ errors }: { errors: unknown[] }) => {
    throw errors.find((error) => failureOf(server, error, false).kind === 'denied') ?? errors[0];
  });
  await withDeadline(all, othersTimeoutMs, 'connecting', clock).catch(() => undefined);
  const best = (): C | undefined => found.filter(Boolean).find(({ timeline }) => !isFormer(timeline));
  const chosen = best() ?? (await all.then(best));
  void all.then(() => found.forEach((each) => each === chosen || void each.close()));
  if (chosen === undefined) throw new OnlyFormerPrimary(server);
  return chosen;
}
