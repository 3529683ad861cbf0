/**
 * The pure state machine of an instance. The states are those of the contract's InstanceState, without its prefix.
 *
 *   WAITING ──due──▶ READY ──start──▶ EXECUTING ──cancel──▶ CANCELLING
 *      ▲ ▲             │                 │  │                  │
 *      │ └── blocked   │cancel, replace  │  └─ result, loss ───┤
 *      └────── retry, requeue ◀──────────┘                     ▼
 *                      └──────▶ SUCCEEDED FAILED CANCELLED REPLACED LOST (final: never change)
 *
 * MISSED and DISCARDED are scheduled times that never run: they are final from the beginning, or, DISCARDED, end a run
 * that was held behind another one.
 */
import type { finalStates, runStates } from '../../../shared/job/run-states.ts';

/** State of an instance. */
export type InstanceState = (typeof runStates)[number];

/** Final state of an instance. */
export type FinalState = (typeof finalStates)[number];

/** Outcome of an attempt, named like the contract's AttemptOutcome without its prefix. */
export type AttemptOutcome =
  | 'SUCCESS'
  | 'FAILED'
  | 'LATER'
  | 'EXCEPTION'
  | 'CANCELLED'
  | 'LOST'
  | 'INTERRUPTED'
  | 'SLEEPS';

const nextStates: Record<InstanceState, readonly InstanceState[]> = {
  WAITING: ['READY', 'CANCELLED', 'REPLACED', 'FAILED', 'DISCARDED'],
  READY: ['EXECUTING', 'WAITING', 'CANCELLED', 'REPLACED', 'FAILED', 'DISCARDED'],
  EXECUTING: ['CANCELLING', 'WAITING', 'READY', 'SUCCEEDED', 'FAILED', 'LOST'],
  CANCELLING: ['SUCCEEDED', 'FAILED', 'CANCELLED'],
  SUCCEEDED: [],
  FAILED: [],
  CANCELLED: [],
  REPLACED: [],
  LOST: [],
  MISSED: [],
  DISCARDED: [],
};

/** Whether an instance in `from` may become `to`. */
export function mayFollow(from: InstanceState, to: InstanceState): boolean {
  return nextStates[from].includes(to);
}

/** Whether a state never changes any more. */
export function isFinal(state: string): state is FinalState {
  return nextStates[state as InstanceState]?.length === 0;
}
