import { counted } from './en-counted.ts';
import { englishPlan } from '../../../../shared/rerun/english-plan.ts';

/** English texts for bulk retries and cancels. */
export const enReruns = {
  planWords: englishPlan,
  rerun: {
    title: 'Run again',
    extent: 'What runs again',
    onlyFailed: 'Only what failed: keeps checkpoints and succeeded steps, shards and parts',
    fromStart: 'Everything, also what has succeeded',
    fromSteps: (steps: readonly string[]): string => `Run again from ${steps.join(', ')}`,
    undoneAdvice: (steps: readonly string[]): string =>
      `The work of ${steps.join(', ')} was undone. Run again from there.`,
    plan: 'Plan',
    planning: 'Working out the plan…',
    force: (count: number): string => `Force ${counted(count, 'job')} that would be refused otherwise`,
    startOver: 'Start over',
    ofCause: 'Failed runs of this cause:',
    failedRunsAddress: 'The failed runs',
    shares: 'Whoever gets the address of this page sees the same.',
    ended: (ended: string, all: string): string => `${ended} of ${all} have ended`,
    all: 'Started',
    choices: { succeeded: 'Succeeded', failed: 'Failed again', live: 'Not ended', others: 'Cancelled' },
    starting: (left: string): string => `${left} are still to be started. Keep this page open until then.`,
    left: (left: string): string =>
      `${left} are not started. If this number stays, whoever began has closed the page, or something refuses them.`,
    goOn: 'Start the rest',
    refused: (count: number): string => `${counted(count, 'job')} not run again:`,
    whyRefused: {
      TASK_WAITS: 'another job of the same task waits already',
      BACKLOG_FULL: 'the group has as many waiting jobs as its limit allows',
      DISK_LOW: 'the disk of the store is nearly full',
      TOO_MANY_CALLS: 'the cluster has too many calls at once',
      NOT_CHANGEABLE: 'work may have been undone or done already; the plan of a further retry shows why',
      NOT_FOUND: 'the schedule is gone, and nothing is kept of the job',
    } as Readonly<Record<string, string>>,
    noneYet: 'No run in this state.',
  },
  cancelChoice: 'Cancel runs',
  cancelNone: 'Choose what to cancel',
  orderOfRuns: 'In the order in which they were accepted, the newest first.',
};
