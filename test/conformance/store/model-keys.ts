import * as fc from 'fast-check';
import { allKeys, counterOf, type KeyLimits } from '../../../services/job-tracker/store/key-store.ts';
import type { Outcome, Transition } from '../../../services/job-tracker/store/transitions.ts';

/** One random step that only matters with keys. */
export type KeyStep =
  | { do: 'limitKey'; key: string; limits: KeyLimits }
  | { do: 'hurry'; pick: number }
  | { do: 'freeKey'; pick: number; ifOutlivesParts: true | undefined }
  | { do: 'cancelParts'; pick: number };

const mainKeys = ['a', 'b c'];
/** The keys of runs. */
export const modelKeys: readonly string[] = [...mainKeys, counterOf('a', 1)];

const limits = fc.record(
  { maxRunning: fc.constantFrom(1, 2), startsPerSecond: fc.constantFrom(0.5, 1, 2.5, 70), inOrder: fc.boolean() },
  { requiredKeys: [] },
);

export const keyStep: fc.Arbitrary<KeyStep> = fc.oneof(
  fc.record({ do: fc.constant('limitKey' as const), key: fc.constant(allKeys), limits }),
  fc.record({
    do: fc.constant('limitKey' as const),
    key: fc.constantFrom(...mainKeys),
    limits: fc.oneof(limits, limits, fc.constant({ isPaused: true })),
  }),
  fc.record({
    do: fc.constant('freeKey' as const),
    pick: fc.nat({ max: 1_000 }),
    ifOutlivesParts: fc.constantFrom(true as const, undefined),
  }),
  fc.record({ do: fc.constant('cancelParts' as const), pick: fc.nat({ max: 1_000 }) }),
  fc.record({ do: fc.constant('hurry' as const), pick: fc.nat({ max: 1_000 }) }),
);

/**
 * Gives a job or schedule a key. Runs of schedules lose their slots, which an owner does not reserve. A job keeps its slot only
 * if it is alone in its batch, since stores may differ in how many admits of a larger batch they start.
 */
export function withKey(t: Transition, limitKey: string | undefined, isAlone: boolean): Transition {
  if (t.kind === 'fire') return { ...t, runs: t.runs.map((run) => ({ ...run, start: undefined })) };
  if (t.kind === 'enroll') return { ...t, policy: { ...t.policy, limitKey: modelKeys[0] } };
  if (t.kind !== 'admit' || limitKey === undefined) return t;
  return { ...t, start: isAlone ? t.start : undefined, policy: { ...t.policy, limitKey } };
}

/** Sorts the runs that keys have moved, since a store may serve its keys in any order. */
export function inOneOrder(outcome: Outcome): Outcome {
  if (outcome.kind !== 'promote') return outcome;
  const place = ({ seq, policy }: (typeof outcome.ready)[number]): number => (policy.limitKey === undefined ? 0 : seq);
  const ready = outcome.ready.toSorted((a, b) => place(a) - place(b));
  return { ...outcome, ready, held: outcome.held?.toSorted((a, b) => a.seq - b.seq) };
}
