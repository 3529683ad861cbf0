import { type Logger, loggerOf } from '../../shared/log/logger.ts';
import { inNamespace } from '../../shared/namespace/names.ts';
import type { Started } from '../../shared/started.ts';
import { JobClient, type JobClientOptions } from '../job-client/index.ts';
import { startHooks } from '../task-tracker/app.ts';
import { type Runners, TaskTracker, type TaskTrackerOptions } from '../task-tracker/index.ts';

/** Options of a worker that gets its tracker from the scheduler. */
export type EmbeddedWorker = Omit<
  TaskTrackerOptions,
  'trackers' | 'zookeeper' | 'zookeeperTls' | 'zookeeperLogin' | 'cluster' | 'access'
>;

/** Runners by group, or a list of workers with their options. */
export type Workers = Readonly<Record<string, Runners>> | readonly EmbeddedWorker[];

/** Options of the client and the workers of a scheduler in this process. */
export interface MemberOptions extends Pick<JobClientOptions, 'nodeGroup' | 'log' | 'tracing'> {
  /** The workers to start: runners by group, or a list of options. Default: none. */
  workers?: Workers | undefined;
}

export const memberOptions = ['workers', 'nodeGroup', 'log', 'tracing'] satisfies (keyof MemberOptions)[];

/** Timeout of a submit. Nothing can be lost on the way, but a runner may block the thread for a while. */
const submitTimeoutMs = 60_000;

export interface Members {
  client: JobClient;
  workers: TaskTracker[];
  /** The group of each worker, with its namespace. */
  groups: string[];
}

/** Starts the client and the workers of a tracker. They stop in the opposite order, so that runners can submit to the end. */
export async function startMembers(
  address: string,
  { workers: given = [], nodeGroup, log, tracing }: MemberOptions,
  defaults: Partial<EmbeddedWorker>,
  started: Started,
): Promise<Members> {
  const shared = { trackers: [address], ...(log !== undefined && { log }), ...(tracing && { tracing }) };
  const list: readonly EmbeddedWorker[] = Array.isArray(given)
    ? given
    : Object.entries(given as Record<string, Runners>).map(([group, runners]) => ({ nodeGroup: group, runners }));
  const client = new JobClient({ ...shared, nodeGroup, submitTimeout: submitTimeoutMs });
  started.add({ drain: () => client.close() });
  const workers = list.map((options) => new TaskTracker({ ...shared, ...defaults, ...options }));
  started.add({
    drain: async () => {
      await Promise.all(workers.map((worker) => worker.drain()));
    },
  });
  await startTogether(workers, list, loggerOf(log));
  return { client, workers, groups: list.map((each) => inNamespace(each.namespace ?? '', each.nodeGroup)) };
}

/**
 * Starts the workers so that the application's runners get no job while a slow part of the start is still to come: they
 * may use the scheduler, which the application has only afterwards. So modules and `start` hooks come first.
 */
async function startTogether(workers: TaskTracker[], options: readonly EmbeddedWorker[], log: Logger): Promise<void> {
  const [ready, stops]: [TaskTracker[], (() => Promise<void>)[]] = [[], []];
  try {
    for (const [index, worker] of workers.entries()) {
      const runners = options[index]?.runners ?? {};
      if (typeof runners === 'string' || runners instanceof URL) await worker.start();
      else {
        stops.unshift(await startHooks(runners, (error) => log.warn('hook.failed', { error })));
        ready.push(worker);
      }
    }
    await Promise.all(ready.map((worker) => worker.start()));
  } finally {
    // Hooks count their users, so this stops only those that no worker has taken over.
    for (const stop of stops) await stop();
  }
}
