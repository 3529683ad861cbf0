/**
 * Maximum number of earlier runs that a run searches for finished work. A run that repeats another may end before it
 * has taken over all of that work, so the next one searches further back.
 */
export const maxRepeats = 100;

/** Error of a retry that comes to work whose outcome only a deleted run knew. */
export const earlierRunGone =
  'the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again';

/** The number of a wait that covers all parts of a run, also those without a `wait_number`. */
export const lastWaitNumber = 2 ** 31 - 1;
