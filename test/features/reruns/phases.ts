/** Tools for runners that add their parts in phases. */
import type { Stage } from '../../harness/played/stage.ts';

/** Starts a worker, and returns a function that applies the faults of nodes. Runners apply the other faults themselves. */
export async function startFaultyWorker(
  stage: Stage,
  optionsOf: Parameters<Stage['startWorker']>[1],
): Promise<(fault: string) => Promise<void>> {
  let worker = await stage.startWorker('a', optionsOf);
  return async (fault) => {
    if (fault === 'abort' || fault === 'kill') {
      await stage[fault](worker);
      worker = await stage.startWorker('a', optionsOf);
    } else if (fault === 'tracker') await stage.restartTracker();
  };
}
