import { counted } from './en-counted.ts';

/** English texts for backfills, versions and forecasts of schedules. */
export const enPeriods = {
  versions: 'Versions',
  noVersions: 'No version is kept.',
  timesInZone: (zone: string): string => `Times in ${zone}`,
  calendarOnlyCloses:
    'The calendar adds no days: one that it opens, such as a make-up Saturday, fires only if the expression has it. To follow the calendar, use * for the weekday.',
  firstVersion: 'As it was made',
  backToThis: 'Back to this',
  backTitle: (task: string): string => `Change ${task} back?`,
  backfill: 'Run a period…',
  backfillTitle: (task: string): string => `Run past times of ${task}`,
  runThem: 'Run them',
  backfilled: (count: number): string => `${counted(count, 'time runs', 'times run')} now.`,
  wouldRun: (count: number, first: string, last: string, skipped: string): string =>
    `${count === 0 ? 'No time would run.' : `${count.toLocaleString('en')} would run: ${first}${count === 1 ? '' : ` to ${last}`}.`}${skipped === '0' ? '' : ` ${skipped} have run already.`}`,
  atOnce: 'Runs at the same time',
  alsoSucceeded: 'Also times that have succeeded',
  views: { list: 'List', day: 'Through the day' },
  view: 'View',
  next24Hours: 'Next 24 hours',
  throughTheDay: 'Through the day',
  allSchedules: 'All schedules',
  allFires: (count: string): string => `${count} fires of all schedules`,
  nothingFires: 'Nothing fires in this time.',
  moreSchedules: (count: string): string => `${count} more schedules fire. Choose a group.`,
};
