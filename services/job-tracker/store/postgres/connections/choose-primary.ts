import { waitForOtherHosts } from '../../../../../shared/postgres/other-hosts.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { failureOf, PgFailure } from '../pg-errors.ts';
import { isFormer, type ServerTimeline } from './timelines.ts';

export class OnlyFormerPrimary extends PgFailure {
  constructor(server: string, isNoted: boolean) {
    const back = `stop the JobTrackers and run lts store adopt${isNoted ? ' --force' : ''}`;
    const text = `store ${server}: only a former primary accepts writes; stop it and start the newer server. If it is a copy, or to go back to it and lose the newer commits, ${back}`;
    super('STORE_FAILED', text, { rolledBack: true, kind: 'away' });
  }
}

/** Chooses among the connections to all hosts of a store, and declines the others. A former primary comes last. */
export async function choosePrimary<C extends { timeline: ServerTimeline | undefined; decline(): Promise<void> }>(
  server: string,
  tries: readonly Promise<C>[],
  clock: Clock,
  acceptsFormer = false,
): Promise<C> {
  const found: C[] = [];
  const all = Promise.allSettled(tries.map(async (each, at) => (found[at] = await each)));
  await Promise.any(tries).catch(({ errors }: { errors: unknown[] }) => {
    throw errors.find((error) => failureOf(server, error, false).kind === 'denied') ?? errors[0];
  });
  await waitForOtherHosts(all, clock);
  const best = (): C | undefined => found.filter(Boolean).find(({ timeline }) => !isFormer(timeline));
  const newest = (): C | undefined =>
    found.toSorted((a, b) => (b.timeline?.number ?? 0) - (a.timeline?.number ?? 0))[0];
  const chosen = best() ?? (await all.then(best)) ?? (acceptsFormer ? newest() : undefined);
  void all.then(() => found.forEach((each) => each === chosen || void each.decline()));
  if (chosen === undefined) throw new OnlyFormerPrimary(server, newest()?.timeline?.isNoted === true);
  return chosen;
}
