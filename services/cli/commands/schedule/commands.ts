import { bool, int, text } from '../../../../shared/config/kinds.js';
import { type ClientCommand, command } from '../../command.js';
import { groupsOption } from '../../options/group-filter.js';
import { group, taskId } from '../../job-input/submit-options.js';

const time = { schema: text({ word: 'time' }) };

export const backfillOptions = {
  taskId,
  group,
  from: { ...time, description: 'Start of the period: 2026-12-01T00:00:00Z, -30d, or milliseconds since 1970.' },
  before: { ...time, description: 'End of the period. Default: now.' },
  atOnce: {
    schema: int({ min: 1, max: 1_000 }),
    default: 1,
    description: 'Maximum number of these runs at the same time, if the schedule lets its runs overlap.',
  },
  again: { schema: bool(), default: false, description: 'Also runs times again that have succeeded.' },
  dryRun: { schema: bool(), default: false, description: 'Shows which times would run, and changes nothing.' },
} as const;

export const historyOptions = { taskId, group } as const;

export const forecastOptions = {
  group: groupsOption,
  from: { ...time, description: 'Start of the time range, such as +1d. Default: now.' },
  before: { ...time, description: 'End of the time range. Default: a day after its start.' },
  limit: { schema: int({ min: 1, max: 1_000 }), default: 100, description: 'Maximum number of schedules.' },
} as const;

/** Commands about the past and the future of schedules. */
export const periodCommands: readonly ClientCommand[] = [
  command({
    path: ['schedule', 'backfill'],
    description:
      'Runs the scheduled times of a past period that have not run, also those from before the schedule was made.',
    arguments: [],
    options: backfillOptions,
    examples: ['lts schedule backfill --task-id report --group demo --from -7d --dry-run'],
    exits: ['notFound'],
    handler: async () => (await import('./schedule-periods.js')).backfillSchedule,
  }),
  command({
    path: ['schedule', 'history'],
    description: 'Shows what a schedule is and was, with who changed it when.',
    arguments: [],
    options: historyOptions,
    examples: ['lts schedule history --task-id report --group demo'],
    exits: ['notFound'],
    handler: async () => (await import('./schedule-periods.js')).showHistory,
  }),
  command({
    path: ['schedule', 'forecast'],
    description: 'Shows which schedules will fire how often.',
    arguments: [],
    options: forecastOptions,
    examples: ["lts schedule forecast --group 'etl-*' --from +1h --before +9h"],
    exits: [],
    handler: async () => (await import('./schedule-periods.js')).forecast,
  }),
];
