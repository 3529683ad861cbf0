/**
 * Maximum number of earlier runs in which a run looks for work that is done. A run that repeats another one may end before
 * it has taken over all of that, so the next one looks further back.
 */
export const maxRepeats = 100;
