import { Logger, run, type Runner, type RunnerOptions } from 'graphile-worker';
import pg from 'pg';
import { systemClock } from '../../../shared/time/clock.ts';
import { serveWorker } from '../frame/worker.ts';
import { type GraphilePayload, type GraphileSettings, rethrow, taskName } from './graphile-settings.ts';

/** Connections of a process for fetching and completing jobs, if there are several processes. */
const sharedConnections = 10;

serveWorker(async (settings: GraphileSettings, { workers: shape }, task) => {
  const runnerCount = settings.hasRunnerForEach && shape ? shape.perProcess : 1;
  // Several processes share the connections that the server allows. Each runner keeps one to listen.
  const max = shape === undefined ? settings.maxPoolSize : runnerCount + sharedConnections;
  const pgPool = new pg.Pool({ connectionString: settings.url, max });
  pgPool.setMaxListeners(0).on('error', rethrow);
  pgPool.on('connect', (client) => void client.on('error', rethrow));
  const watch = new pg.Client({ connectionString: settings.url });
  await watch.connect();
  const worker = { ...settings.worker };
  if (shape !== undefined) worker.concurrentJobs = (shape.perProcess * shape.slots) / runnerCount;
  if (shape !== undefined && settings.hasRunnerForEach) worker.localQueue = { size: shape.slots + 1 };
  const options: RunnerOptions = {
    pgPool,
    noHandleSignals: true,
    logger: new Logger(() => () => undefined),
    preset: { worker },
    taskList: {
      [taskName]: async (payload) => {
        await task((payload as GraphilePayload).number, () => undefined);
      },
    },
  };
  const runners: Runner[] = [];
  while (runners.length < runnerCount) runners.push(await run({ ...options }));
  return {
    // The event "job:complete" is emitted before the commit, so this waits until the rows of completed jobs are
    // deleted.
    async flushed() {
      while (await anyRow(watch)) await systemClock.sleep(1);
    },
    async close() {
      await Promise.all(runners.map((runner) => runner.stop()));
      await watch.end();
      await pgPool.end();
    },
  };
});

async function anyRow(client: pg.Client): Promise<boolean> {
  const { rows } = await client.query<{ any: boolean }>({
    name: 'any',
    text: 'select exists (select 1 from graphile_worker._private_jobs) as any',
  });
  return rows[0]?.any === true;
}
