import { counted } from './en-counted.ts';

/** English texts for searches and for actions on their results. */
export const enSearch = {
  search: {
    contains: 'Contains',
    inRuns: 'task, title or message',
    inSchedules: 'task, title or group',
    inPayloads: 'Also in payloads',
    runsOfKey: 'runs of this key',
    asKey: (text: string): string => `Find the runs of the key "${text}"`,
    runsWith: 'runs that contain this',
    schedulesWith: 'schedules that contain this',
    exactFirst: 'Runs with exactly this task id come first.',
    asPart: (text: string): string => `Find all that contain "${text}"`,
    itsSchedules: 'Schedules of this search',
    butNoPayloads: 'Schedules of this search, without their payloads',
    elsewhere: (count: number, text: string): string =>
      `Also ${count.toLocaleString('en')} whose task does not begin with "${text}"`,
    ranSince: (count: number): string =>
      count === 1
        ? 'Nothing was started: the task of the failed run has run since, and may have failed again.'
        : `Nothing was started: the tasks of all ${count.toLocaleString('en')} failed runs have run since, and may have failed again.`,
    laterFailures: 'Later failures',
    exactNames: 'Names must match exactly, also in upper and lower case.',
    future: '"From" is in the future.',
    itsRuns: 'Runs of this search',
    next: 'Next to fire',
    overdue: 'Overdue',
    mayBeMore: 'More may fit on the next page.',
    unknown: 'This filter in the address is not understood',
    without: 'Show the page without it',
    swapped: '"To" must be later than "From". For a night, set "From" to the day before.',
    ofParts: 'A part runs again with its run.',
    tooMany: (max: number): string =>
      `More than ${max.toLocaleString('en')} fit. Nothing was changed: narrow the filter.`,
  },
  changeAll: {
    suspend: {
      button: 'Suspend all',
      title: (count: number): string => `Suspend ${counted(count, 'schedule')}?`,
      help: 'They do not fire until they are resumed. Their waiting runs are cancelled; running ones continue.',
      none: 'No active schedule fits.',
      done: (count: number): string => `${counted(count, 'schedule')} suspended.`,
    },
    resume: {
      button: 'Resume all',
      title: (count: number): string => `Resume ${counted(count, 'schedule')}?`,
      help: 'They fire again, whoever has suspended them.',
      none: 'No suspended schedule fits.',
      done: (count: number): string => `${counted(count, 'schedule')} resumed.`,
    },
  },
};
