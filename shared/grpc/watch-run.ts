import { requireGroup } from '../access/group-guard.ts';
import { type LtsError, toLtsError } from '../errors/lts-error.ts';
import type { Timer } from '../time/clock.ts';
import type { AwaitedRun__Output } from './generated/lts/v1/AwaitedRun.ts';
import type { Instance } from './generated/lts/v1/Instance.ts';

type Done = (end: Instance | LtsError) => void;

/** The runs of a tracker or gateway, without their payloads. */
export interface RunSource {
  /** Reads a run of any group. Rejects with INSTANCE_NOT_FOUND. */
  find(id: string): Promise<Instance>;
  /** Waits for the end of a run of exactly this group. Calls `done` once, and never before it returns. Throws LtsError. */
  watch(run: AwaitedRun__Output, done: Done): Timer;
}

/** Waits for the end of a run that a stream names by its id alone, if the caller has a role in the run's group. */
export function watchRun(runs: RunSource, call: { getPath(): string }, id: string, done: Done): Timer {
  let wait: Timer | undefined;
  let isCancelled = false;
  const start = async (): Promise<void> => {
    try {
      const run = await runs.find(id);
      if (isCancelled) return;
      const group = run.job?.node_group ?? '';
      requireGroup(call, group, { what: `for run ${id}, which is of another group` });
      if (run.ended_at) done(run);
      else wait = runs.watch({ instance_id: id, node_group: group }, done);
    } catch (error) {
      if (!isCancelled) done(toLtsError(error));
    }
  };
  void start();
  return {
    cancel: (): void => {
      isCancelled = true;
      wait?.cancel();
    },
  };
}
