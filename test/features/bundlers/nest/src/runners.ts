import { DoNotRetry, type Runners } from 'light-task-scheduler/worker';

export const runners: Runners = {
  work: ({ job }) => {
    if (job.text() === '0') throw new DoNotRetry('nothing to do');
    return job.text();
  },
};
