import { bool, decimal, duration, int, negatable, orNone, verbatim } from '../../../../shared/config/kinds.ts';
import {
  maxGroupRate,
  maxKeyRate,
  maxRunningLimit,
  minRate,
  retentionRange,
} from '../../../../shared/job/limit-fields.ts';
import { group, limitKeyText } from '../../options/common-options.ts';

export const queueOptions = { group: { ...group, description: 'Only this group.' } } as const;

const keyRunning = orNone(int({ min: 1, max: maxRunningLimit }));
const retention = orNone(duration(retentionRange));
const keyRate = orNone(decimal({ min: minRate, max: maxKeyRate }));

const type = (description: string) => ({ schema: verbatim({ max: 128 }), description });

export const queueLimitOptions = {
  type: type(
    'Sets --max-running and --starts-per-second for this job type, in place of those in its code; none returns to those.',
  ),
  backlog: {
    schema: orNone(int({ min: 0 })),
    description: 'Maximum number of jobs that wait or are ready. Further jobs are refused.',
  },
  maxRunning: {
    schema: orNone(int({ min: 0, max: maxRunningLimit })),
    description: 'Concurrency limit across all workers. 0 pauses the group.',
  },
  startsPerSecond: {
    schema: orNone(decimal({ min: minRate, max: maxGroupRate })),
    description: 'Rate limit in attempts per second, such as 0.5.',
  },
  keyMaxRunning: { schema: keyRunning, description: 'Concurrency limit for each key.' },
  keyStartsPerSecond: {
    schema: keyRate,
    description: 'Rate limit in attempts per second for each key.',
  },
  evenStarts: {
    schema: negatable(),
    description:
      "Spaces the starts of the group and of each key evenly, as by default. Off, a rate allows a burst of one second's starts.",
  },
  keyInOrder: { schema: negatable(), description: 'Runs the jobs of each key one after the other.' },
  eraseAfter: {
    schema: retention,
    description: 'Erases the content of runs this long after they end, including runs that have already ended.',
  },
  keepFor: { schema: retention, description: 'Keeps ended runs this long, if that is longer than --retention.' },
  keepFailedFor: { schema: retention, description: 'Keeps failed runs this long, if that is longer than --retention.' },
} as const;

export const pauseOptions = {
  type: type('Pauses only this job type of the group.'),
  all: {
    schema: bool(),
    default: false,
    description: 'Pauses all groups that have jobs, workers or schedules. Needs --for.',
  },
  for: {
    schema: duration({ min: 1_000 }),
    description: 'Duration of the pause. A group that is already paused indefinitely stays paused.',
  },
} as const;

export const resumeOptions = {
  type: type('Resumes this job type of the group.'),
  all: {
    schema: bool(),
    default: false,
    description:
      'Resumes all groups that were paused with --for or by lts store adopt. Those that an operator has paused without an end stay paused.',
  },
} as const;

export const keyLimitOptions = {
  maxRunning: { schema: keyRunning, description: 'Concurrency limit of the key.' },
  startsPerSecond: { schema: keyRate, description: 'Rate limit in attempts per second.' },
  inOrder: { schema: negatable(), description: 'Runs the jobs one after the other.' },
  clear: {
    schema: bool(),
    default: false,
    description: 'Removes all overrides of the key first. A paused key stays paused.',
  },
} as const;

export const keyPauseOptions = {
  for: {
    schema: duration({ min: 1_000 }),
    description: 'Duration of the pause. A key that is already paused indefinitely stays paused.',
  },
} as const;

export const keyListOptions = {
  key: { schema: verbatim(limitKeyText), description: 'Only this key.' },
  ownLimits: {
    schema: bool(),
    default: false,
    description: 'Lists all keys that have their own limits or are paused without an end.',
  },
} as const;
