import { bool, text, verbatim } from '../../../../shared/config/kinds.ts';

export const holdOptions = {
  until: {
    schema: text({ word: 'time' }),
    description:
      'Time at which the workflow is released automatically: 2026-12-31T23:00:00Z, +2h, or milliseconds since 1970.',
  },
} as const;

export const stepOptions = {
  force: {
    schema: bool(),
    default: false,
    description:
      'Goes on even if the plan says that finished work would run again (REPEATS), that the outcome of some work is unknown (UNKNOWN), that kept work is out of date (CHANGED), or that an approval was rejected (REJECTED).',
  },
  nothingUndone: {
    schema: bool(),
    default: false,
    description: 'Says that the handlers which have run, and do not state undoes, have undone nothing (UNDECLARED).',
  },
} as const;

export const stepRetryOptions = {
  ...stepOptions,
  dryRun: { schema: bool(), default: false, description: 'Prints the plan, and changes nothing.' },
} as const;

export const decisionOptions = {
  comment: {
    schema: verbatim({ max: 4_000 }),
    description: 'Reason for the decision, which is stored in the result and in the audit log.',
  },
} as const;
