import { isDeepStrictEqual } from 'node:util';
import { maxLimitedTypes } from '../../../../shared/job/limit-fields.ts';
import type { GroupLimits as GroupLimitsView } from '../../../../shared/grpc/generated/lts/v1/GroupLimits.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { toKeyLimits, toLimits } from '../../core/reads/limit-views.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { CommitPipeline, Settle } from '../../core/queue/commit-pipeline.ts';
import type { GroupQueue, OwnedGroups } from '../../core/queue/owned-groups.ts';
import {
  type GroupLimits,
  type Limit,
  type LimitChange,
  pausedLimit,
  splitPause,
  timedPauseEnd,
} from '../../store/group-limits.ts';
import { allKeys, type KeyLimitChange, type KeyLimits, type LimitKey, type Rest } from '../../store/key-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Dispatcher } from '../../core/dispatch/dispatcher.ts';

export interface LimitSettingDeps {
  ownership: Pick<Ownership, 'require'>;
  groups: OwnedGroups;
  pipeline: CommitPipeline;
  dispatcher: Pick<Dispatcher, 'dispatch' | 'recall'>;
  store: WithStatus<'findKeys'>;
  clock: Pick<Clock, 'now'>;
}

/**
 * Changes the limits of groups, types and keys: first in the store, then in memory. Changes run one at a time, each on top of
 * the one before.
 */
export class LimitSetting {
  readonly #deps: LimitSettingDeps;
  #last: Promise<unknown> = Promise.resolve();
  readonly #resuming = new WeakSet<GroupQueue>();

  constructor(deps: LimitSettingDeps) {
    this.#deps = deps;
  }

  /** Returns the limits in force afterwards. */
  set(nodeGroup: string, change: LimitChange, expected?: object | null): Promise<GroupLimitsView> {
    return this.#inTurn(() => {
      const group = this.#groupOf(nodeGroup);
      requireExpected(expected, toLimits(group));
      return this.#set(group, change);
    });
  }

  /** Ends the timed pauses that are over. Call this about every second; it also repeats a failed try. */
  sweep(): void {
    const { groups, clock } = this.#deps;
    const now = clock.now();
    const isOver = ({ gate }: GroupQueue): boolean => (gate.limits.pausedUntil ?? Infinity) <= now;
    for (const due of groups.groups.values()) {
      if (!isOver(due) || this.#resuming.has(due)) continue;
      this.#resuming.add(due);
      const release = (): boolean => this.#resuming.delete(due);
      this.#inTurn(async () => {
        const group = this.#groupOf(due.name);
        if (isOver(group)) await this.#set(group, { isPaused: false });
      }).then(release, release);
    }
  }

  /** Returns the own limits of the key afterwards. */
  setKey(nodeGroup: string, key: string, change: KeyLimitChange, expected?: object | null): Promise<KeyLimits> {
    return this.#inTurn(async () => {
      const { pipeline, store } = this.#deps;
      const [stored] = await store.status.findKeys(nodeGroup, [key], 0);
      requireExpected(expected, toKeyLimits(stored?.ownLimits ?? {}));
      const transition = this.#limitKey(this.#groupOf(nodeGroup), key, stored?.ownLimits ?? {}, change);
      return new Promise((resolve, reject) => {
        const settle = (_outcome: unknown, error: unknown): void =>
          error ? reject(error) : resolve(transition.limits);
        if (change.pausedUntil === undefined) return pipeline.add(transition, settle);
        const rest: Rest = { kind: 'rest', partition: transition.partition, nodeGroup, key, until: change.pausedUntil };
        pipeline.addPair(
          { transition, settle: (_outcome, error) => error && reject(error), bytes: 0 },
          { transition: rest, settle },
        );
      });
    });
  }

  /** Names an own limit of a key that has no effect, or returns the empty text. */
  warningOf(nodeGroup: string, { maxRunning = 1, inOrder }: KeyLimits): string {
    const isVoid = maxRunning > 1 && (inOrder ?? this.#deps.groups.groups.get(nodeGroup)?.keyLimits?.inOrder);
    return isVoid ? 'max_running has no effect while the key is in order; set its in_order to false' : '';
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const done = this.#last.then(change);
    this.#last = done.catch(() => undefined);
    return done;
  }

  #groupOf(nodeGroup: string): GroupQueue {
    return this.#deps.groups.group(nodeGroup, this.#deps.ownership.require(nodeGroup));
  }

  #set(before: GroupQueue, change: LimitChange): Promise<GroupLimitsView> {
    const { groups, pipeline, dispatcher } = this.#deps;
    const { name: nodeGroup, partition } = before;
    const limit: Limit = { kind: 'limit', partition, nodeGroup, limits: changed(before.gate.limits, change) };
    const ofKeys = change.keys && this.#limitKey(before, allKeys, before.keyLimits ?? {}, change.keys);
    return new Promise((resolve, reject) => {
      const settle: Settle<Limit> = (_outcome, error) => {
        if (error !== undefined) return reject(error);
        const group = groups.group(nodeGroup, partition);
        groups.limit(group, limit.limits);
        dispatcher.recall(group);
        dispatcher.dispatch(group);
        resolve(toLimits(group) ?? {});
      };
      if (ofKeys === undefined) return pipeline.add(limit, settle);
      const settleKeys: Settle<LimitKey> = (_outcome, error) => {
        if (error !== undefined) return reject(error);
        groups.group(nodeGroup, partition).keyLimits = ofKeys.limits;
      };
      pipeline.addPair({ transition: ofKeys, settle: settleKeys, bytes: 0 }, { transition: limit, settle });
    });
  }

  #limitKey(group: GroupQueue, key: string, before: KeyLimits, { pausedUntil, ...change }: KeyLimitChange): LimitKey {
    // The commit then ends with the turns of the keys.
    group.keyLimits ??= {};
    const limits = Object.fromEntries(Object.entries({ ...before, ...change }).filter(([, value]) => value !== null));
    return {
      kind: 'limitKey',
      partition: group.partition,
      nodeGroup: group.name,
      key,
      limits,
      endsRest: change.isPaused === null || pausedUntil !== undefined || undefined,
    };
  }
}

/** Throws VERSION_CONFLICT if the caller expects other limits than the stored ones. */
function requireExpected(expected: object | null | undefined, stored: object = {}): void {
  if (expected && !isDeepStrictEqual(setLimitsOf(expected), setLimitsOf(stored)))
    throw new LtsError('VERSION_CONFLICT', 'somebody else has just changed these limits; look again');
}

/** Returns the limits that are set, as a flat map. A decoded message has `_name` beside each optional field. */
function setLimitsOf({ types = {}, ...limits }: { types?: Record<string, object> }): Map<string, unknown> {
  const entriesOf = (values: object, prefix: string): [string, unknown][] =>
    Object.entries(values).flatMap(([name, value]) =>
      name.startsWith('_') || value === undefined ? [] : [[prefix + name, value]],
    );
  return new Map([
    ...entriesOf(limits, ''),
    ...Object.entries(types).flatMap(([type, each]) => entriesOf(each, `${type} `)),
  ]);
}

/** Throws INVALID_ARGUMENT if too many types would have limits. */
function changedTypes(before: GroupLimits['types'], changes: LimitChange['types'] = new Map()): GroupLimits['types'] {
  const types = new Map(before);
  for (const [type, change] of changes) {
    const kept = Object.entries({ ...types.get(type), ...change }).filter(([, value]) => value !== null);
    if (kept.length === 0) types.delete(type);
    else types.set(type, Object.fromEntries(kept));
  }
  if (types.size > maxLimitedTypes)
    throw new LtsError(
      'INVALID_ARGUMENT',
      'more than 1,000 types of the group would have edited limits; remove some first',
    );
  return types.size === 0 ? undefined : [...types].toSorted(([a], [b]) => (a < b ? -1 : 1));
}

function changed(before: GroupLimits, change: LimitChange): GroupLimits {
  const pick = (name: Exclude<keyof GroupLimits, 'types'>): number | undefined =>
    change[name] === undefined ? before[name] : (change[name] ?? undefined);
  const known = splitPause(before);
  const maxRunning = change.maxRunning === undefined ? known.maxRunning : (change.maxRunning ?? undefined);
  const isEndless = known.isPaused && timedPauseEnd(before) === undefined;
  // A timed pause does not shorten one without an end.
  const newEnd = isEndless && change.pausedUntil ? before.pausedUntil : (change.pausedUntil ?? undefined);
  return {
    backlog: pick('backlog'),
    maxRunning: (change.isPaused ?? known.isPaused) ? pausedLimit(maxRunning) : maxRunning,
    startsPerSecond: pick('startsPerSecond'),
    burstMs: pick('burstMs'),
    eraseAfterMs: pick('eraseAfterMs'),
    keepMs: pick('keepMs'),
    keepFailedMs: pick('keepFailedMs'),
    types: changedTypes(before.types, change.types),
    pausedUntil: change.isPaused === undefined ? before.pausedUntil : newEnd,
  };
}
