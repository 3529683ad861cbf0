/*
 * Erases ended runs with their parts and steps, and with the runs that have copies of their payload.
 *
 * Order: the check that nothing needs a run, and its erasure, happen under the lock of its repairs, so no rerun starts in
 * between. Parts and copies go before their run, so a call that was cut off finds the run again. A rerun that comes to erased work
 * nevertheless, such as from another group, is refused (core/history/erased-work.ts).
 */
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import type { AnnouncedHandlers } from '../failure-handlers/announced-handlers.ts';
import type { FailureHandlers } from '../failure-handlers/failure-handlers.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import { partPages } from '../../core/queue/part-pages.ts';
import { jobOfProxy } from '../../core/queue/proxies.ts';
import type { RepairLocks } from '../../core/history/repair-locks.ts';
import { outermostRunOf } from '../../core/reads/enclosing-run.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { copiesOf, type End, firstOfChain } from './copies.ts';

export interface EraseDeps {
  store: Pick<QueueStore, 'erase' | 'status'>;
  ownership: Pick<Ownership, 'require'>;
  repairLocks: RepairLocks;
  failureHandlers: Pick<FailureHandlers, 'pass' | 'handledUntil'>;
  announcedHandlers: Pick<AnnouncedHandlers, 'mayStart'>;
}

export interface EraseOptions {
  nodeGroup: string;
  /** Whether the steps in another group are erased too. It may throw. */
  reaches: (nodeGroup: string) => boolean;
  /** Whether the retries and failure handlers go with their run. Otherwise each waits for its own time. */
  withCopies?: boolean;
  isDryRun?: boolean;
}

/** The verdict on one run. `erased` has the ids of the run, of its copies and of all below them; a dry run only lists them. */
export type Erasure = { kind: 'erased'; ids: string[]; copies: InstanceRow[] } | { kind: 'spared'; reason: string };

const spared = (reason: string): Erasure => ({ kind: 'spared', reason });

/** Number of runs for one call of `eraseRuns`. */
export const runsPerCall = 100;

/** Erases runs of one group. Returns a verdict for each, in their order. */
export async function eraseRuns(
  deps: EraseDeps,
  runs: readonly InstanceRow[],
  options: EraseOptions,
): Promise<Erasure[]> {
  const { store, failureHandlers } = deps;
  const { nodeGroup } = options;
  const hasFailed = ({ state }: InstanceRow): boolean => state === 'FAILED' || state === 'LOST';
  // A handler gets the payload and the error of its run.
  if (options.withCopies || runs.some((run) => hasFailed(run) || run.handlers?.onCancel)) await failureHandlers.pass();
  const handledUntil = failureHandlers.handledUntil(nodeGroup);
  return deps.repairLocks.runForFilter({ nodeGroup, taskId: '' }, async (lock) => {
    const review = async (run: InstanceRow): Promise<Erasure> => {
      const outermost = await outermostRunOf(store, run);
      if (outermost !== run && (await isAnyLive(deps, [outermost])))
        return spared('it belongs to a run that has not ended');
      await lock(outermost.taskId);
      const family = new Map<string, InstanceRow>();
      const first = options.withCopies ? await firstOfChain(store, run) : run;
      family.set(first.id, first);
      const below: End[][] = [];
      for (const each of family.values()) {
        if (hasFailed(each) && each.endedAt > handledUntil) return spared('its failure handler may not have started');
        if (deps.announcedHandlers.mayStart(each)) return spared('its handler may not have started');
        if (each.endedAt === 0) return spared('it has a retry or a failure handler that has not ended');
        const parts = await runsBelow(deps, each, options);
        if (await isAnyLive(deps, [...parts, each]))
          return spared('it has a retry, a part or a step that has not ended');
        if (parts.some(({ mayStartHandler }) => mayStartHandler))
          return spared('the handler of one of its parts may not have started');
        below.push(parts);
        for (const copy of options.withCopies ? await copiesOf(store, each, parts) : [])
          if (options.reaches(copy.nodeGroup)) family.set(copy.id, copy);
      }
      const copies = [...family.values()].filter(({ id }) => id !== run.id);
      return { kind: 'erased', ids: [...below.flat(), ...copies, run].map(({ id }) => id), copies };
    };
    const verdicts = await Promise.all(runs.map(review));
    deps.ownership.require(nodeGroup);
    if (!options.isDryRun)
      await store.erase([...new Set(verdicts.flatMap((verdict) => (verdict.kind === 'erased' ? verdict.ids : [])))]);
    return verdicts;
  });
}

type Below = End & { mayStartHandler: boolean };

/** Returns the parts and steps of a run at any depth, the inner ones first. */
async function runsBelow(deps: EraseDeps, run: InstanceRow, options: EraseOptions): Promise<Below[]> {
  const { status } = deps.store;
  const isWorkflow = run.type === builtInTypes.workflow;
  const found: Below[][] = [];
  const add = async (row: InstanceRow): Promise<void> => {
    // The parts that a plain part adds belong to its run.
    if (row.step || row.parent === undefined) found.push(await runsBelow(deps, row, options));
    const { id, endedAt, handlers } = row;
    found.push([{ id, endedAt, handlers, mayStartHandler: deps.announcedHandlers.mayStart(row) }]);
  };
  for await (const parts of partPages(deps.store, run)) for (const part of parts) await add(part);
  const proxied = isWorkflow && jobOfProxy(await status.findInstance({ id: run.id }));
  const step = proxied && (await status.findInstance({ id: proxied.id }));
  if (step && options.reaches(step.nodeGroup)) await add(step);
  return found.flat();
}

/** Whether one of these runs has not ended, or a run in the chain of its reruns. */
async function isAnyLive(deps: EraseDeps, runs: readonly End[]): Promise<boolean> {
  if (runs.some(({ endedAt }) => endedAt === 0)) return true;
  for (let at = 0; at < runs.length;) {
    const found = await deps.store.status.findInstances(runs.slice(at, at + 1_000).map(rerunIdOf));
    const reruns = found.filter((row) => row !== undefined);
    if (await isAnyLive(deps, reruns)) return true;
    at += found.length;
  }
  return false;
}

/**
 * Erases the jobs of ignored duplicates that came after a sequence number and before a time. Returns the last arrival
 * that it has read.
 *
 * @param of the runs whose duplicates are meant. Default: all
 */
export async function eraseDuplicates(
  { store }: EraseDeps,
  nodeGroup: string,
  after: number,
  until: number,
  of?: ReadonlySet<string>,
): Promise<number> {
  for (let reached = after; ;) {
    const { rows, nextAfter } = await store.status.listDuplicates(nodeGroup, reached, until);
    if (nextAfter === undefined) return reached;
    await store.erase(rows.filter(({ existingId }) => of?.has(existingId) ?? true).map(({ id }) => id));
    reached = nextAfter;
  }
}
