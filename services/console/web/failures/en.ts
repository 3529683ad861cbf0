import { counted } from '../texts/en-counted.ts';
import type { BriefProblems } from './brief-problem.ts';

const runs = (count: number): string => counted(count, 'run');

/** English texts about the states of failures, and the rows of Home. */
export const enFailures = {
  states: { OPEN: 'Open', RETRYING: 'Retrying', REPAIRED: 'Repaired', DISMISSED: 'Dismissed' },
  failedAgain: 'Retry failed',
  countOf: (count: string, state: string): string => `${count} ${state.toLowerCase()}`,
  failure: 'Failure',
  anyState: 'Any state',
  openFailures: 'Open failures',
  openCount: (count: string): string => `${count} open`,
  noneOpen: 'No failure is open.',
  moreOpen: 'Older failures may be open too.',
  inBackoff: 'waiting for the next attempt',
  inBackoffLink: (count: number): string => `${counted(count, 'job has', 'jobs have')} failed and will be tried again`,
  laterSuccess: 'A later run of the schedule has succeeded',
  note: 'Note',
  noteHint: 'Why no repair is needed. It is kept with each run and under Changes.',
  dismiss: 'Dismiss',
  dismissAll: 'Dismiss all',
  dismissTitle: (count: number): string => `Dismiss ${counted(count, 'failure')}?`,
  dismissHelp:
    'A dismissed failure leaves Home and keeps no problem open, and is left out when you run all failures again. Its data period is dismissed too. You can still run it again from its page.',
  dismissed: (count: number): string => `${counted(count, 'failure')} dismissed.`,
  reopen: 'Undo the dismissal',
  reopenAll: 'Undo all dismissals…',
  reopenTitle: (count: number): string => `Open ${counted(count, 'failure')} again?`,
  reopenHelp: 'An open failure is listed on Home, and its data period is open again. The note is removed.',
  reopened: (count: number): string => `${counted(count, 'failure')} opened again.`,
  nothingOpen: 'None of these failures is open.',
  runAllNow: 'Run all now',
  runNowTitle: (count: number): string => `Try ${counted(count, 'job')} again now?`,
  runNowHelp: 'They go ahead of the other jobs of their groups, within all limits. Each uses one of its retries.',
  movedAhead: (count: number): string => `${counted(count, 'job')} moved ahead.`,
  noBackoffs: 'None of these jobs waits for its next attempt.',
  tookAtLeast: 'Took at least',
  durationHint: '30s, 5m, 2h',
  brief: {
    FAILED: ({ count }) => `${runs(count)} failed`,
    TIMED_OUT: ({ count }) => `${runs(count)} timed out`,
    FAILURE_RATE: ({ count, values }) => `${count} of ${values['ended']} runs failed in 10 minutes`,
    RUNS_LOST: ({ count }) => `${runs(count)} lost with a worker`,
    SCHEDULE_FAILING: () => 'The last runs have all failed',
    PERIOD_OPEN: ({ count, values }) =>
      `${count === 1 ? 'Period' : 'Periods'} ${values['open_periods']} did not succeed`,
    RETRIES_FAILING: () => 'Retries keep failing',
    STARTS_LATE: ({ count, values }) => `${runs(count)} did not start within ${values['after']}`,
    RUNS_LONG: ({ count, values }) => `${runs(count)} did not end within ${values['after']}`,
    NOT_SUCCEEDED: ({ values }) => `No run has succeeded by ${values['deadline']}`,
    WORKFLOW_HELD: () => 'Waits for a person',
  } as BriefProblems,
};
