import { dirname, join } from 'node:path';
// The scenario backlog must not measure the loading of the library.
import * as own from '../../../services/task-tracker/index.ts';
import { serveWorker } from '../frame/worker.ts';
import { Queues } from './queues.ts';
import { type LtsSettings, nodeGroupOf } from './settings.ts';

serveWorker(
  async (
    { trackers, gateway, root, folder, groups, workThreads, parked, access }: LtsSettings,
    { workers: shape },
    task,
  ) => {
    const { TaskTracker } =
      root === undefined ? own : ((await import(`${root}/dist/services/task-tracker/index.js`)) as typeof own);
    const queues = new Queues(trackers, access && join(dirname(access), 'admin'));
    const workers = Array.from(
      { length: shape?.perProcess ?? groups },
      (_, number) =>
        new TaskTracker({
          trackers: gateway === undefined ? trackers : [gateway],
          ...(access && { access }),
          nodeGroup: nodeGroupOf(number, groups),
          workThreads: shape?.slots ?? Math.ceil(workThreads / groups),
          dataDir: join(folder, `worker-${process.pid}-${number}`),
          runners: (context) => task(Number(context.job.taskId), (text) => context.log.info(text)),
        }),
    );
    await Promise.all(workers.map((worker) => worker.start()));
    await Promise.all(workers.map((worker) => worker.connected));
    return {
      flushed: () => queues.empty(parked),
      async close() {
        await Promise.all(workers.map((worker) => worker.drain()));
        queues.close();
      },
    };
  },
);
