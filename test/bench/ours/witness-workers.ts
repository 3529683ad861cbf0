import { join } from 'node:path';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { runners } from '../../harness/cluster/witness-runners.ts';
import { serve } from '../frame/child.ts';
import { type LtsSettings, nodeGroupOf, nodeIdOf } from './settings.ts';

/** One worker a group, in this process, whose runs write down that they began and ended. */
let workers: TaskTracker[] = [];

serve({
  async open({ trackers, folder, groups, workThreads }: LtsSettings) {
    workers = Array.from(
      { length: groups },
      (_, group) =>
        new TaskTracker({
          trackers,
          nodeGroup: nodeGroupOf(group, groups),
          workThreads,
          dataDir: join(folder, 'failstores'),
          nodeId: nodeIdOf(process.pid),
          runners,
        }),
    );
    await Promise.all(workers.map((worker) => worker.start()));
    await Promise.all(workers.map((worker) => worker.connected));
  },
  async close() {
    await Promise.all(workers.map((worker) => worker.drain()));
  },
});
