import type { NewJob } from '../../services/job-client/index.ts';
import type { CountTask } from './runners.ts';
import { workerGroup } from './suite.ts';

/** The group that the results are owed to. */
export const resultGroup = 'demo-client';

const pauseMs = 80;
const timedInMs = 2_000;
const poisonRetries = 3;

/** Total number of attempts of the poison job. */
export const poisonAttempts = poisonRetries + 1;

const common = { node_group: workerGroup, submit_node_group: resultGroup, need_feedback: true, max_lost: 5 };

/**
 * Makes a job that counts all files, a poison job, one that asks for a second run, and one that is due in two seconds.
 */
export function makeJobs(root: string, paths: readonly string[], nowMs: number): NewJob[] {
  const task: CountTask = { root, paths, pauseMs };
  return [
    {
      ...common,
      task_id: 'poison',
      type: 'poison',
      max_retry_times: poisonRetries,
      retry_policy: { law: 'FIXED', delay: 300 },
    },
    { ...common, task_id: 'later', type: 'later', max_retry_times: 1 },
    { ...common, task_id: 'timed', type: 'timed', priority: 1, trigger_time: nowMs + timedInMs },
    { ...common, task_id: 'count', type: 'count', payload: JSON.stringify(task), content_type: 'application/json' },
  ];
}
