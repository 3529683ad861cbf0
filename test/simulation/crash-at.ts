import type { CommitBatch } from '../../services/job-tracker/store/queue-store.ts';
import type { Outcome, Transition } from '../../services/job-tracker/store/transitions.ts';
import type { World } from './world.ts';

/** Time after which a killed process starts again. */
export const startAgainMs = 1_500;

/** A point between two steps: before or after a commit with a transition of this kind, or in the life of a run. */
export type Point =
  | `${'before' | 'after'} ${Transition['kind']} is stored`
  | 'before the task is sent'
  | 'when the run begins'
  | 'when the run ends';

/**
 * Kills the owner, or all workers, when the point is reached for the n-th time, and starts them again. Returns a function
 * that counts how often it was reached.
 */
export function crashAt(world: World, point: Point, nth: number, victim: 'owner' | 'workers'): () => number {
  let reached = 0;
  const kill = victim === 'owner' ? killOwner : killWorkers;
  const reach = (at: Point): boolean => {
    if (at !== point || reached === nth || ++reached < nth) return false;
    kill(world);
    return true;
  };
  const commit = world.db.commit.bind(world.db);
  world.db.commit = (batch: CommitBatch): Outcome[] => {
    const kindsOf = new Set(batch.transitions.map(({ kind }) => kind));
    const reachedBefore = [...kindsOf].some((kind) => reach(`before ${kind} is stored`));
    if (reachedBefore && victim === 'owner') throw new Error('the owner died before');
    const outcomes = commit(batch);
    [...kindsOf].some((kind) => reach(`after ${kind} is stored`));
    return outcomes;
  };
  const { history } = world;
  const [sent, began, ended] = [
    history.taskSent.bind(history),
    history.began.bind(history),
    history.ended.bind(history),
  ];
  history.taskSent = (...args) => {
    reach('before the task is sent');
    sent(...args);
  };
  history.began = (...args) => {
    began(...args);
    reach('when the run begins');
  };
  history.ended = (...args) => {
    ended(...args);
    reach('when the run ends');
  };
  return () => reached;
}

function killOwner(world: World): void {
  const site = world.trackers.find(({ nodeId }) => nodeId === world.db.tables.owners[0]?.nodeId);
  if (site?.running === undefined) throw new Error('nobody owns the partition');
  site.running.crash(false);
  site.running = undefined;
  world.scheduler.after(startAgainMs, 'the owner starts again', () => world.startTracker(site));
}

function killWorkers(world: World): void {
  for (const site of world.workers) {
    site.running?.crash(false);
    site.running = undefined;
    world.scheduler.after(startAgainMs, 'a worker starts again', () => world.startWorker(site));
  }
}
