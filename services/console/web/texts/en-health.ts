import { counted } from './en-counted.ts';

/** English texts for the health of runs and schedules. */
export const enHealth = {
  builtInTypes: {
    'lts.workflow': 'workflow',
    'lts.wait': 'wait',
    'lts.script': 'script',
    'lts.web-call': 'web call',
    'lts.grpc-call': 'gRPC call',
  } as Record<string, string>,
  needsPerson: 'Needs a person',
  withFailedSteps: (failed: number, skipped: number): string =>
    `${counted(failed, 'step')} failed${skipped === 0 ? '' : `, ${skipped.toLocaleString('en')} did not run`}`,
  ranHelp: 'Running time of the last attempt, without waiting',
  failing: 'Failing',
  overdueMark: 'Overdue',
  follows: 'Starts after',
  followsAll: 'Starts after all of',
  followers: 'Then starts',
  inSchedules: 'Schedule',
  perStep: (duration: string): string => `runs in ${duration}`,
  legend: { succeeded: 'succeeded', failed: 'failed', lost: 'lost their worker', release: 'new release' },
  firesPerStep: (duration: string): string => `fires in ${duration}`,
  atMost: (what: string, count: string): string => `${what}: at most ${count} in one bar`,
  overTime: 'Over the time',
  median: 'median / slowest 1 %',
  stepTimeline: 'Timeline',
  stepLogs: 'Logs of the steps',
  step: 'Step',
  noStepLines: 'No step has logged anything, or the lines are older than the retention.',
  stepLogsCut: 'Long logs are shown by their ends, and at most 100 logs. The page of a step has all of its lines.',
  morePages: 'More',
  filters: 'Filters',
  loggedInAs: 'Logged in as',
  original: 'Details',
  /** Translates a message that the scheduler has written about a run. Those of runners stay as they are. */
  runMessage: (text: string): string => text,
  /** Stands in for the English explanations of servers, by the reason for waiting or the kind of the problem. */
  explanations: {} as Readonly<Record<string, string | undefined>>,
  repaired: 'Repaired',
  dataPeriod: 'Data period',
  sampleOf: (period: string): string => `sample of ${period}`,
  skippedTime: 'skipped',
  pausedUntil: (time: string): string => `Paused until ${time}`,
  rejection: (by: string, comment: string): string =>
    `Approval rejected${by && ` by ${by}`}${comment && `: ${comment}`}`,
  urgencies: { critical: 'Urgent', warning: 'Needs attention', info: 'Waits for you' },
  actions: { repair: 'Repair', decide: 'Decide', show: 'Show' },
};
