/** The states of a run, named like the contract's InstanceState without its prefix. */

/** States that can still change. */
export const liveStates = ['WAITING', 'READY', 'EXECUTING', 'CANCELLING'] as const;
/** States that never change. */
export const finalStates = ['SUCCEEDED', 'FAILED', 'CANCELLED', 'REPLACED', 'LOST', 'MISSED', 'DISCARDED'] as const;
export const runStates = [...liveStates, ...finalStates] as const;

/** The states of a failure, as in the contract's FailureState. */
export const failureStates = ['OPEN', 'RETRYING', 'REPAIRED', 'DISMISSED'] as const;
export type FailureState = (typeof failureStates)[number];
