/**
 * Maximum number of earlier runs that a run searches for finished work. A run that repeats another may end before it
 * has taken over all of that work, so the next one searches further back.
 */
export const maxRepeats = 100;
