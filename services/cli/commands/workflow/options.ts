import { bool, text, verbatim } from '../../../../shared/config/kinds.js';

export const holdOptions = {
  until: {
    schema: text({ word: 'time' }),
    description: 'Time at which the run goes on by itself: 2026-12-31T23:00:00Z, +2h, or milliseconds since 1970.',
  },
} as const;

export const stepOptions = {
  force: {
    schema: bool(),
    default: false,
    description: 'Goes on although the plan has a row with REPEATS, UNKNOWN or CHANGED.',
  },
} as const;

export const stepRetryOptions = {
  ...stepOptions,
  dryRun: { schema: bool(), default: false, description: 'Prints the plan, and changes nothing.' },
} as const;

export const decisionOptions = {
  comment: { schema: verbatim({ max: 4_000 }), description: 'Reason for the decision, for the result and the audit.' },
} as const;
