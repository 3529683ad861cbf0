/** End of the message of a refusal that `force` overrides. The console knows such a refusal by it. */
export const forceAdvice = '; to go on all the same, add --force';
/** The same for a refusal that `nothing_undone` answers. */
export const undoneAdvice = '; if nothing was undone, add --nothing-undone';

export const forceReasons = ['REPEATS', 'UNKNOWN', 'CHANGED', 'REJECTED', 'UNDECLARED'] as const;
/** Reason for which a repair needs `force`. */
export type ForceReason = (typeof forceReasons)[number];

/** The answers of a caller to the refusal of a repair. */
export interface Consent {
  force?: boolean;
  /** Says that the handlers which have run, and do not state `undoes`, have undone nothing. */
  nothing_undone?: boolean;
}

/** Returns the end of the message of a refusal. */
export function adviceFor(reasons: readonly ForceReason[]): string {
  return reasons.every((reason) => reason === 'UNDECLARED') ? undoneAdvice : forceAdvice;
}
