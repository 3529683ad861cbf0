import { isStuck } from '../../services/job-tracker/core/recover/check-keys.ts';
import {
  allKeys,
  heldByKeyUntil,
  isStepKey,
  type KeyLimits,
  mainKeyOf,
} from '../../services/job-tracker/store/key-store.ts';
import type { Outcome, Transition } from '../../services/job-tracker/store/transitions.ts';
import { Random } from './random.ts';
import { keepsPlace } from './store/changes.ts';
import { keyRow } from './store/keys.ts';
import type { Row, Tables } from './store/rows.ts';

export const simKeys: readonly string[] = ['acme', 'small shop', 'c-17'];

/** Returns the key and the `start_within` of a job. They follow from its id, so that they shift no other choice. */
export function makeKeyFields(id: string): { limit_key: string; start_within: number } {
  const random = new Random(Number.parseInt(id.slice(-7), 16));
  return {
    limit_key: random.chance(0.35) ? random.pick([simKeys[0] as string, ...simKeys]) : '',
    start_within: random.chance(0.08) ? random.int(1, 5_000) : 0,
  };
}

/** Compares each start with the limits of its key, as the transitions have set them. */
export class KeyChecks {
  readonly #violate: (message: string) => void;
  /** Limits by group and key. */
  readonly #limits = new Map<string, KeyLimits>();
  readonly #rates: RateChecks;
  /** Runs that were due when they were accepted. */
  readonly #dueAtOnce = new Set<number>();
  /** Runs that are ready under earlier limits. A change of one key takes them back within its commit. */
  readonly #released = new Map<number, 'forAll' | 'forKey'>();
  /** Runs whose next attempt only continues on another worker. They count as running for the starts of others. */
  readonly #handedOver = new Set<string>();
  /** Runs that were hurried. */
  readonly #hurried = new Set<string>();

  constructor(violate: (message: string) => void) {
    this.#violate = violate;
    this.#rates = new RateChecks(violate);
  }

  applied(t: Transition, outcome: Outcome, tables: Tables): void {
    if (outcome.kind === 'admit' && 'placement' in outcome && outcome.placement === 'heldByKey')
      this.#dueAtOnce.add(outcome.seq);
    if (t.kind === 'admit' && 'placement' in outcome && outcome.placement === 'started') {
      this.#dueAtOnce.add(outcome.seq);
      this.#started(tables.rows.get(outcome.seq) as Row, t.createdAt, tables);
    }
    if (t.kind === 'hurry' && outcome.kind === 'hurry' && outcome.left !== undefined) this.#hurried.add(t.id);
    if (t.kind === 'finish' && 'dueAt' in t.next && t.next.isHandOver)
      this.#handedOver.add(`${t.seq} ${t.attempt + 1}`);
    if (t.kind === 'promote') this.#rates.clockShows(t.partition, t.now);
    if (t.kind === 'start' && outcome.kind === 'start' && outcome.started)
      this.#started(tables.rows.get(t.seq) as Row, t.at, tables);
    if (t.kind !== 'limitKey') return;
    this.#limits.set(`${t.nodeGroup} ${t.key}`, t.limits);
    this.#rates.forgetStarts();
    for (const { seq, nodeGroup } of tables.in('READY'))
      if (nodeGroup === t.nodeGroup && this.#released.get(seq) !== 'forAll')
        this.#released.set(seq, t.key === allKeys ? 'forAll' : 'forKey');
  }

  committed(tables: Tables): void {
    for (const [seq, change] of this.#released) if (change === 'forKey') this.#released.delete(seq);
    const held = [...tables.live.values()].filter(({ dueAt }) => dueAt === heldByKeyUntil);
    for (const { nodeGroup, policy } of new Map(
      held.map((row) => [`${row.nodeGroup} ${row.policy.limitKey}`, row]),
    ).values())
      if (isStuck(keyRow(tables, nodeGroup, policy.limitKey ?? '', 1)))
        this.#violate(`key ${policy.limitKey} of ${nodeGroup} is stuck`);
  }

  #started(row: Row, at: number, tables: Tables): void {
    const { id, nodeGroup, policy } = row;
    if (policy.limitKey === undefined || this.#released.delete(row.seq)) return;
    if (this.#handedOver.has(`${row.seq} ${row.attempts}`)) return;
    const name = `${nodeGroup} ${mainKeyOf(policy.limitKey)}`;
    const limits = { ...this.#limits.get(`${nodeGroup} ${allKeys}`), ...this.#limits.get(name) };
    const others = [...tables.live.values()].filter(
      (other) => other !== row && other.nodeGroup === nodeGroup && other.policy.limitKey === policy.limitKey,
    );
    if (limits.isPaused) this.#violate(`${id} started while key ${name} is paused`);
    if (this.#hurried.has(id) || isStepKey(policy.limitKey)) return;
    const max = limits.inOrder ? 1 : limits.maxRunning;
    // A hurried run counts only from the next turn of its key.
    const running = others.filter((other) => keepsPlace(other) && !this.#hurried.has(other.id)).length + 1;
    if (running > (max ?? Infinity))
      this.#violate(`${running} runs of key ${name} run with ${id}, its limit is ${max}`);
    if (limits.inOrder && row.attempts === 1) this.#checkOrder(row, others);
    if (limits.startsPerSecond !== undefined)
      this.#rates.started(`${nodeGroup} ${policy.limitKey}`, row.partition, at, limits.startsPerSecond);
  }

  #checkOrder({ id, seq, priority }: Row, others: readonly Row[]): void {
    const earlier = others.find(
      (other) => other.seq < seq && other.priority === priority && this.#dueAtOnce.has(other.seq),
    );
    if (earlier !== undefined) this.#violate(`${id} started before ${earlier.id} of its key in order had ended`);
  }
}

/**
 * Compares the starts of keys with their rates, in the time by which the store's clock has advanced. Differences of
 * timestamps would not do: if the clock is set back, starts that are seconds apart get almost the same one.
 */
export class RateChecks {
  readonly #violate: (message: string) => void;
  /** By partition: the last time that its owner has read, and the sum of the steps forward up to it. */
  readonly #clocks = new Map<number, { at: number; elapsedMs: number }>();
  /** Elapsed time at each start since the last change of limits, by group and key. */
  readonly #starts = new Map<string, number[]>();

  constructor(violate: (message: string) => void) {
    this.#violate = violate;
  }

  /** Takes a reading of the clock, and returns the elapsed time. */
  clockShows(partition: number, at: number): number {
    const last = this.#clocks.get(partition) ?? { at, elapsedMs: 0 };
    const elapsedMs = last.elapsedMs + Math.max(0, at - last.at);
    this.#clocks.set(partition, { at, elapsedMs });
    return elapsedMs;
  }

  started(name: string, partition: number, at: number, perSecond: number): void {
    const now = this.clockShows(partition, at);
    const starts = [...(this.#starts.get(name) ?? []).slice(-50), now];
    this.#starts.set(name, starts);
    const isBurst = (from: number, i: number): boolean =>
      starts.length - i > Math.max(1, perSecond) + (perSecond * (now - from + 1)) / 1_000;
    if (starts.some(isBurst))
      this.#violate(`key ${name} started runs after ${starts.join()} ms, its limit is ${perSecond} per second`);
  }

  forgetStarts(): void {
    this.#starts.clear();
  }
}
