import { bool } from '../../../shared/config/kinds.ts';

/** What the payload or parameters of a trigger or retry mean for a schedule that runs each data period once. */
export const coverageOptions = {
  sample: {
    schema: bool(),
    default: false,
    description:
      'The given payload or parameters select only some data of the period, such as one customer. The run does not change the state of the period.',
  },
  wholePeriod: {
    schema: bool(),
    default: false,
    description:
      'The given payload or parameters are for all data of the period, so the run counts as the run of that period.',
  },
} as const;
