import { earlierRunGone } from '../../../shared/job/repeats.js';
import type { Clock } from '../../../shared/time/clock.js';
import { findOwedParts, type OwedPart, type OwedStore } from '../queue/owed-parts.js';
import type { Execution } from '../queue/owned-groups.js';
import { withRepeated } from '../store/find-runs.js';
import type { LogIntake } from './take-logs.js';

export interface LeftOutDeps {
  store: OwedStore;
  logs: Pick<LogIntake, 'store'>;
  clock: Pick<Clock, 'now'>;
}

/** Returns the error of a retry that reports a success without a half-done part. Logs the other parts that it lacks. */
export async function leftOutParts(
  { store, logs, clock }: LeftOutDeps,
  { id, nodeGroup, attempt }: Execution,
): Promise<string | undefined> {
  const own = await store.status.findInstance({ id });
  if (own === undefined) return undefined;
  const earlier = (await withRepeated(store, own)).slice(1);
  const { halfDone, others, deleted, isPartial } = await findOwedParts(store, earlier, own);
  if (others.length > 0) {
    const text = `the runner has left out failed parts, such as: ${listOf(others)}`;
    const line = {
      instance_id: id,
      attempt,
      at: clock.now(),
      level: 'LOG_LEVEL_WARN',
      text,
      truncated: false,
    } as const;
    // Like the runner's own lines, it must not delay the end of the run.
    logs.store(nodeGroup, [line]).catch(() => undefined);
  }
  const more = isPartial ? ', and perhaps more' : '';
  if (halfDone.length > 0)
    return `the runner has left out half-done parts; finish each with "lts job retry ID --only-failed", then retry this run: ${listOf(halfDone)}${more}`;
  const names = new Set(deleted.map((key) => (typeof key === 'string' ? key : '(unnamed)')));
  if (names.size > 0)
    return `${earlierRunGone}; the runner has left out half-done parts: ${[...names].join(', ')}${more}`;
  return isPartial ? `${earlierRunGone}; it is unknown whether the runner has added all half-done parts` : undefined;
}

function listOf(parts: readonly OwedPart[]): string {
  return parts.map(({ name, id }) => `${name} (${id})`).join(', ');
}
