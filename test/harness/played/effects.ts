import { onTestFinished } from 'vitest';
import { startMembers } from '../../../services/embedded/members.ts';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import type { Runner, Runners } from '../../../services/task-tracker/index.ts';
import { Started } from '../../../shared/started.ts';
import { played } from '../../kit/played.ts';

/** A test scheduler whose runners record what they do. */
export interface RestartableScene {
  lts: TestScheduler;
  client: TestScheduler['client'];
  effects: string[];
  /** Stops the workers, as a deployment does. */
  stop: () => Promise<void>;
  start: () => Promise<void>;
}

export const task = { task_id: 't', node_group: 'g' } as const;

/** Starts a worker with one slot in each of the groups g and other. The default runner records its task id. */
export async function restartableScene(
  runnersOf: (effects: string[]) => Exclude<Runners, Runner> = () => ({}),
): Promise<RestartableScene> {
  const effects: string[] = [];
  const runners: Runners = { default: ({ job }) => void effects.push(job.taskId), ...runnersOf(effects) };
  const lts = await played({ now: '2027-03-01T00:00:00Z' });
  let started = new Started();
  const start = async (): Promise<void> => {
    const workers = ['g', 'other'].map((nodeGroup) => ({ nodeGroup, runners, workThreads: 1 }));
    const members = await startMembers(
      lts.address,
      { workers },
      { dataDir: false, graceMs: 0 },
      (started = new Started()),
    );
    await Promise.all(members.workers.map(({ connected }) => connected));
    await lts.settle();
  };
  onTestFinished(() => started.drain());
  await start();
  return { lts, client: lts.client, effects, start, stop: () => started.drain().then(() => lts.settle()) };
}
