/** End of the message of a refusal that `force` overrides. The console knows such a refusal by it. */
export const forceAdvice = '; to go on all the same, add --force';
