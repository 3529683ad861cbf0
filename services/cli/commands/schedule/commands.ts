import { command, type CommandSet } from '../../command.ts';
import { waitMeanings } from '../../exit-codes.ts';
import { selectorOptions } from '../../options/common-options.ts';
import {
  backfillOptions,
  dismissOptions,
  forecastOptions,
  listSchedulesOptions,
  previewOptions,
  skipOptions,
  triggerOptions,
  updateOptions,
} from './options.ts';
import { jobHeadings } from '../../help/headings.ts';

/** `lts schedule`: commands on schedules and their fire times. */
export const scheduleCommands: CommandSet = {
  nouns: {
    schedule:
      'Schedules: list, get, update, suspend, resume, skip, delete, restore, trigger, preview, backfill, dismiss, history, forecast.',
  },
  commands: [
    command({
      path: ['schedule', 'list'],
      description: 'Lists schedules with their next fire time.',
      arguments: [],
      options: listSchedulesOptions,
      examples: ['lts schedule list --group demo --state SUSPENDED'],
      exits: [],
      handler: async () => (await import('./list-schedules.ts')).listSchedules,
    }),
    command({
      path: ['schedule', 'get'],
      description: 'Shows one schedule with its next fire times, or how and when it ended.',
      arguments: [],
      options: selectorOptions,
      examples: ['lts schedule get --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./get-schedule.ts')).getSchedule,
    }),
    command({
      path: ['schedule', 'update'],
      headings: jobHeadings,
      description:
        'Changes the given options of a schedule and keeps the others. A suspended schedule stays suspended.',
      arguments: [],
      options: updateOptions,
      examples: [
        'lts schedule update --task-id report --group demo --cron "30 7 * * *"',
        'lts schedule update --task-id report --group demo --max-retry-times 3 --clear zone,param',
      ],
      exits: ['notFound'],
      handler: async () => (await import('./update-schedule.ts')).updateSchedule,
    }),
    command({
      path: ['schedule', 'suspend'],
      description:
        'Stops a schedule until it is resumed. Waiting runs are cancelled; running attempts continue and are not retried.',
      arguments: [],
      options: selectorOptions,
      examples: ['lts schedule suspend --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./get-schedule.ts')).suspendSchedule,
    }),
    command({
      path: ['schedule', 'resume'],
      description: 'Lets a suspended schedule fire again from now on.',
      arguments: [],
      options: selectorOptions,
      examples: ['lts schedule resume --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./get-schedule.ts')).resumeSchedule,
    }),
    command({
      path: ['schedule', 'delete'],
      description: 'Ends a schedule. Waiting runs are cancelled; running attempts continue and are not retried.',
      arguments: [],
      options: selectorOptions,
      examples: ['lts schedule delete --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./delete-schedule.ts')).deleteSchedule,
    }),
    command({
      path: ['schedule', 'restore'],
      description: 'Restores a deleted schedule in the suspended state. This is possible until the retention ends.',
      arguments: [],
      options: selectorOptions,
      examples: ['lts schedule restore --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./delete-schedule.ts')).restoreSchedule,
    }),
    command({
      path: ['schedule', 'trigger'],
      description: 'Starts one run of a schedule now, even if the schedule is suspended.',
      arguments: [],
      options: triggerOptions,
      examples: [
        'lts schedule trigger --task-id report --group demo',
        'lts schedule trigger --task-id report --group demo --param day=monday --at 2026-06-01T03:00:00Z',
        'lts schedule trigger --task-id bill --group shop --period 2026-11 --payload 7 --sample',
      ],
      exits: ['notFound'],
      exitMeanings: waitMeanings,
      handler: async () => (await import('./trigger-schedule.ts')).triggerSchedule,
    }),
    command({
      path: ['schedule', 'backfill'],
      description:
        'Runs past periods or fire times that have not run, including those from before the schedule was created.',
      arguments: [],
      options: backfillOptions,
      examples: ['lts schedule backfill --task-id report --group demo --from -7d --dry-run'],
      exits: ['notFound'],
      exitMeanings: { refused: 'The server refused the request, or left out times whose outcome is unknown.' },
      handler: async () => (await import('./schedule-periods.ts')).backfillSchedule,
    }),
    command({
      path: ['schedule', 'dismiss'],
      description: 'Closes failed periods without running them.',
      arguments: [],
      options: dismissOptions,
      examples: ['lts schedule dismiss --task-id report --group demo --period 2026-12'],
      exits: ['notFound'],
      exitMeanings: { notFound: 'The schedule does not exist, or none of the periods is open.' },
      handler: async () => (await import('./schedule-periods.ts')).dismissPeriods,
    }),
    command({
      path: ['schedule', 'skip'],
      description: 'Skips the next run of a schedule. Later runs start as usual.',
      arguments: [],
      options: skipOptions,
      examples: ['lts schedule skip --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./get-schedule.ts')).skipNextTime,
    }),
    command({
      path: ['schedule', 'history'],
      description: 'Lists the versions of a schedule, with the author and time of each change.',
      arguments: [],
      options: selectorOptions,
      examples: ['lts schedule history --task-id report --group demo'],
      exits: ['notFound'],
      handler: async () => (await import('./schedule-periods.ts')).showHistory,
    }),
    command({
      path: ['schedule', 'forecast'],
      description: 'Shows which schedules will fire how often.',
      arguments: [],
      options: forecastOptions,
      examples: ["lts schedule forecast --group 'etl-*' --from +1h --before +9h"],
      exits: [],
      handler: async () => (await import('./schedule-periods.ts')).forecast,
    }),
    command({
      path: ['schedule', 'preview'],
      description: 'Shows when a cron expression or a daily window fires. Needs a server only with --calendar.',
      arguments: [],
      options: previewOptions,
      examples: [
        'lts schedule preview --cron "0 30 2 * * ?" --zone Europe/Berlin --from 2026-03-28T00:00:00Z --count 3',
        'lts schedule preview --window 09:00-17:00 --every 15m --weekdays MON-FRI --zone America/New_York',
        'lts schedule preview --stdin < requests.jsonl',
      ],
      exits: [],
      exitMeanings: {
        notFound: 'The calendar does not exist.',
        refused: 'The expression or the window is not valid, or the server refused to show the calendar.',
      },
      handler: async () => (await import('./schedule-preview.ts')).previewSchedule,
    }),
  ],
};
