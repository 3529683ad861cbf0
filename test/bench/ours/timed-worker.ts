import { join } from 'node:path';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { serve } from '../frame/child.ts';
import { StartRecord } from '../frame/start-record.ts';
import { type LtsSettings, nodeGroupOf } from './settings.ts';

/** Workers in this process, one for each group. Their runs only record their start. */
let workers: TaskTracker[] = [];
const record = new StartRecord();

serve({
  async open({ trackers, folder, groups, workThreads }: LtsSettings) {
    workers = Array.from(
      { length: groups },
      (_, group) =>
        new TaskTracker({
          trackers,
          nodeGroup: nodeGroupOf(group, groups),
          workThreads: Math.ceil(workThreads / groups),
          dataDir: join(folder, 'worker'),
          runners: ({ job, scheduledTime }) =>
            record.add(Number(job.taskId), scheduledTime.getTime(), systemClock.now()),
        }),
    );
    await Promise.all(workers.map((worker) => worker.start()));
    await Promise.all(workers.map((worker) => worker.connected));
  },
  /** Number of runs so far. */
  runs: () => record.length,
  /** Number of different jobs that have run, from this job number on. */
  distinctFrom: (first: number) => record.distinctFrom(first),
  starts: () => record.all(),
  async close() {
    await Promise.all(workers.map((worker) => worker.drain()));
  },
});
