import { bool, int, text } from '../../../../shared/config/kinds.ts';
import { noteOption, time } from '../../options/common-options.ts';
import { retryOptions } from '../job/options.ts';
import { groupsOption } from '../../options/group-filter.ts';

const range = {
  from: {
    ...time,
    description:
      'Start of the time range: 2026-12-31T23:00:00Z, -12h, now, or milliseconds since 1970. Default: a day ago.',
  },
  before: { ...time, description: 'End of the time range. Default: now.' },
};

export const listFailuresOptions = {
  group: groupsOption,
  type: { schema: text({ max: 255 }), description: 'Only jobs of this type.' },
  worker: { schema: text({ word: 'id' }), description: 'Only jobs that ended on this TaskTracker.' },
  ...range,
  limit: { schema: int({ min: 1, max: 500 }), default: 50, description: 'Maximum number of causes.' },
} as const;

export const dismissFailuresOptions = {
  group: retryOptions.group,
  cause: retryOptions.cause,
  taskId: retryOptions.taskId,
  type: retryOptions.type,
  worker: retryOptions.worker,
  endedFrom: retryOptions.endedFrom,
  endedBefore: retryOptions.endedBefore,
  all: { schema: bool(), default: false, description: 'All open failures of the group.' },
  note: noteOption,
  undo: { schema: bool(), default: false, description: 'Opens dismissed failures again, with their data periods.' },
  dryRun: { schema: bool(), default: false, description: 'Prints the runs, and changes nothing.' },
} as const;

export const listTypesOptions = {
  group: groupsOption,
  ...range,
  limit: { schema: int({ min: 1, max: 1_000 }), default: 100, description: 'Maximum number of types.' },
} as const;
