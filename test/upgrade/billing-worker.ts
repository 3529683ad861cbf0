import type { TestSchedulerOptions } from '../../services/embedded/test-scheduler-types.ts';

/** The numbers of the months that each task has billed, in order. */
export type Bills = Record<string, number[]>;

/** Returns the options for a worker of the group g that records its periods. */
export function billingWorker(bills: Bills): TestSchedulerOptions {
  return {
    workers: [
      {
        nodeGroup: 'g',
        runners: {
          default: ({ job, period }) => void (bills[job.taskId] ??= []).push(Number(period?.date.slice(5, 7))),
        },
      },
    ],
  };
}
