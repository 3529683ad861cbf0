/** End of the message of a refusal that `force` overrides. The console knows such a refusal by it. */
export const forceAdvice = '; to go on all the same, add --force';

export const forceReasons = ['REPEATS', 'UNKNOWN', 'CHANGED'] as const;
/** Reason for which a repair needs `force`. */
export type ForceReason = (typeof forceReasons)[number];
