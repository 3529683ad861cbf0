import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { NewsWatch } from '../parts/news-watch.ts';
import { busyPauseMs, liveStates, type WaitHooks } from '../parts/run-parts.ts';
import type { NewPart } from '../run/runner.ts';
import type { ShardedContext } from './run-shards.ts';

/** The shards of a run that has a limit. */
export interface LimitedShards {
  /** The shards to add, in order. Some may exist already. */
  added: readonly NewPart[];
  /** Names of all shards. Parts that the shards add belong to the same run, and do not count. */
  names: ReadonlySet<string>;
  maxParallel: number;
}

/**
 * Adds shards as others end, so that at most `maxParallel` have not ended. It counts those in the store, so the limit also
 * holds for an attempt that follows a lost worker. Resolves when the last shard is added.
 */
export async function addInTurns(
  context: ShardedContext,
  { added, names, maxParallel }: LimitedShards,
  poll: WaitHooks['poll'],
): Promise<void> {
  const { parts, calls, attempt } = context;
  const stored = new Set<string>();
  if (attempt > 1) for await (const part of parts.list([])) stored.add(nameOf(part));
  const pending = added.filter(({ name }) => !stored.has(name));
  const watch = new NewsWatch(calls, context);
  try {
    for (;;) {
      let room = maxParallel;
      for await (const part of parts.list(liveStates)) if (names.has(nameOf(part))) room--;
      if (room > 0) await parts.add(pending.splice(0, room));
      if (pending.length === 0) return;
      parts.needsNoSlot();
      await watch.next((await poll?.()) === true ? busyPauseMs : undefined);
    }
  } finally {
    watch.close();
  }
}

function nameOf({ job }: Instance__Output): string {
  return job?.task_id ?? '';
}
