/*
 * In a rerun, a runner may leave out a part that has failed, for example because its query for open work no longer finds it.
 * If the part has saved work, the rerun must not succeed until it is finished. Neither must it without a part of `addParts`,
 * whose failure no code has accepted, unless the rerun has another payload.
 * The runner may add the part until it ends. But the code after a wait relies on the parts before it, so a part is also
 * owed at the wait whose number it had in the earlier run (`Parent.wait_number`).
 *
 * The retention may delete the earlier runs before a rerun ends. So the rerun gets the keys of their half-done parts when
 * it is admitted (`Inherited`), and those stand in for a deleted run.
 */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { lacksDeletedParts } from '../../../../shared/job/ends/end-cause.ts';
import { lastWaitNumber } from '../../../../shared/job/repeats.ts';
import { runStates } from '../../../../shared/job/run-states.ts';
import { batchOf, isJobPart } from '../../../../shared/workflow/batches.ts';
import { hasSavedSteps } from '../../../../shared/workflow/journal.ts';
import { contentHashOf } from '../../../../shared/workflow/part-content.ts';
import { withReruns } from '../../store/find-runs.ts';
import { possiblePartIds } from '../../../../shared/workflow/part-id.ts';
import type { PartKey } from '../../store/queue-rows.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { partPages, someHasParts, withJobs } from '../queue/part-pages.ts';
import { PartPositions, placeOf, TooManyParts } from './part-positions.ts';

export type OwedStore = WithStatus<'findInstance' | 'listByIds' | 'findJobs' | 'findStates'>;

/** Number of parts of one kind at which a search stops. */
const maxFound = 1_000;
/** Limits of a search for which a caller waits: rows in lists, pages of one run, and parts that are read one by one. */
const [maxListed, maxPages, maxRead] = [10_000, 11, 1_000];
const readsAtOnce = 20;
const unfinishedStates = runStates.filter((state) => state !== 'SUCCEEDED');

export interface OwedPart {
  name: string;
  /** Id of its last run, which may be a rerun by its own id. */
  id: string;
}

/** The failed parts of a chain of runs whose place no later part has taken. */
export interface OwedParts {
  halfDone: (OwedPart & { key: PartKey })[];
  /** Parts without saved work. A rerun cannot succeed without those that are required. */
  others: (OwedPart & { isRequired: boolean })[];
  /** Half-done parts of deleted runs. */
  deleted: PartKey[];
  /** Whether there may be further half-done parts. */
  isPartial: boolean;
}

type Run = InstanceRow & { positions: PartPositions };

/** A failed part, and whether a later run has other content at its position. */
type Candidate = InstanceRow & { content: string; isDisplaced?: boolean };

/**
 * Finds the parts that a rerun owes.
 *
 * @param earlier the runs that it repeats, newest first
 * @param own the rerun, when it ends or has waited. Without it, the search has limits
 * @param endedWait the number of that wait. Parts that the earlier runs have added after it are not owed yet
 */
export async function findOwedParts(
  store: OwedStore,
  earlier: readonly InstanceRow[],
  own?: InstanceRow,
  endedWait = lastWaitNumber,
): Promise<OwedParts> {
  const runs = (own ? [own, ...earlier] : earlier).map((row) => ({
    ...row,
    positions: new PartPositions(store, row, own ? Infinity : maxListed),
  }));
  const owed: OwedParts = { halfDone: [], others: [], deleted: [], isPartial: false };
  try {
    Object.assign(owed, await ofDeletedRuns(runs));
    await addOfKeptRuns(store, owed, runs, own, endedWait);
  } catch (error) {
    if (!(error instanceof TooManyParts)) throw error;
    owed.isPartial = true;
  }
  // The retention deletes parts only after their run, so the lists of a run that is still kept were complete.
  const oldest = earlier.at(-1);
  const isKept = !oldest || (await store.status.findStates([oldest.id])).length > 0;
  return isKept ? owed : findOwedParts(store, earlier.slice(0, -1), own, endedWait);
}

async function addOfKeptRuns(
  store: OwedStore,
  owed: OwedParts,
  runs: readonly Run[],
  own: InstanceRow | undefined,
  endedWait: number,
): Promise<void> {
  let [listed, read] = [0, 0];
  for (const [at, run] of runs.entries()) {
    if (run.id === own?.id || run.attempts === 0) continue;
    const later = runs.slice(0, at);
    let pages = 0;
    for await (const rows of partPages(store, run, unfinishedStates)) {
      const due = rows.filter(({ waitNumber = lastWaitNumber }) => waitNumber <= endedWait);
      const parts = await notInPlace(store, due, later);
      [listed, read] = [listed + rows.length, read + parts.length];
      if (!own && (listed > maxListed || ++pages > maxPages || read > maxRead)) throw new TooManyParts();
      while (parts.length > 0) {
        if (owed.halfDone.length + owed.deleted.length >= maxFound) throw new TooManyParts();
        await Promise.all(parts.splice(0, readsAtOnce).map((part) => addIfOwed(store, owed, part, run, later)));
      }
    }
  }
}

/** Returns what all runs have inherited and none has added. */
async function ofDeletedRuns(runs: readonly Run[]): Promise<Pick<OwedParts, 'deleted' | 'isPartial'>> {
  const deleted: PartKey[] = [];
  const [newest] = runs;
  if (!newest || (newest.endedAt > 0 && lacksDeletedParts(newest.endCause))) return { deleted, isPartial: false };
  const lists = runs.flatMap(({ inherited }) => (inherited?.isPartial ? [] : new Set(inherited?.halfDone.map(String))));
  for (const key of runs.at(-1)?.inherited?.halfDone ?? [])
    if (lists.every((keys) => keys.has(String(key))) && !(await hasKey(runs, key))) deleted.push(key);
  return { deleted, isPartial: runs.every(({ inherited }) => inherited?.isPartial) };
}

/** Leaves out the parts that a later run has under the same name and, if that may be a position, with the same content. */
async function notInPlace(store: OwedStore, rows: readonly InstanceRow[], later: readonly Run[]): Promise<Candidate[]> {
  const parts = new Set<Candidate>();
  for await (const { row, job: bytes } of withJobs(store, rows)) {
    const job = decodeJob(bytes);
    // The worker plans shards itself, and a part with a known result has succeeded before.
    if (!job.shard && job.known_result === undefined) parts.add({ ...row, content: contentHashOf(job) });
  }
  for (const { id: runId } of later.toReversed()) {
    const namesakes = [...parts].flatMap((part) => possiblePartIds(runId, part.taskId).map((id) => ({ id, part })));
    for await (const { row, job } of withJobs(store, namesakes)) {
      const namesake = decodeJob(job);
      if (namesake.task_id !== row.part.taskId || namesake.parent?.instance_id !== runId) continue;
      if (placeOf(row.part.taskId) && contentHashOf(namesake) !== row.part.content) row.part.isDisplaced = true;
      else parts.delete(row.part);
    }
  }
  return [...parts];
}

async function addIfOwed(
  store: OwedStore,
  { halfDone, others }: OwedParts,
  candidate: Candidate,
  run: Run,
  later: readonly Run[],
): Promise<void> {
  const { id, taskId: name, isDisplaced } = candidate;
  const part = await store.status.findInstance({ id });
  const versions = await withReruns(store, part ? [part] : []);
  const last = versions.at(-1);
  if (!last || versions.some(({ state }) => state === 'SUCCEEDED')) return;
  const isHalfDone =
    last.endedAt === 0 ||
    versions.some(({ runState }) => hasSavedSteps(runState?.checkpoint)) ||
    (await someHasParts(store, isJobPart(part) ? versions : versions.slice(1)));
  // Without saved work, other content at its position counts as a correction.
  if (!isHalfDone && (isDisplaced || others.length >= maxFound)) return;
  const key = isHalfDone || later.length > 0 ? await run.positions.keyOf(name) : name;
  if (key === name ? isDisplaced : await hasKey(later, key)) return;
  if (isHalfDone) halfDone.push({ name, id: last.id, key });
  else others.push({ name, id: last.id, isRequired: !batchOf(candidate) && hasSamePayload(run, later[0]) });
}

function hasSamePayload(run: Run, rerun: Run | undefined): boolean {
  return (
    run.job !== undefined && rerun?.job !== undefined && decodeJob(run.job).payload.equals(decodeJob(rerun.job).payload)
  );
}

async function hasKey(runs: readonly Run[], key: PartKey): Promise<boolean> {
  for (const { positions } of runs) if ((await positions.nameOf(key)) !== undefined) return true;
  return false;
}
