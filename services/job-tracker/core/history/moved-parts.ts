/* Relates a part of a rerun to the positions of an earlier run, whose runner may have had another list. */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { hasSavedSteps } from '../../../../shared/workflow/journal.ts';
import { contentHashOf } from '../../../../shared/workflow/part-content.ts';
import { nameAt, type PartPositions, placeOf } from './part-positions.ts';
import { withReruns } from '../../store/find-runs.ts';
import { findPart } from '../queue/find-part.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'findInstance'>;

const advice = 'add the parts as before, or leave out those that are done';

/** Returns the name under which the earlier run may have a part. Undefined if it is a further copy of one that it had once. */
export async function earlierNameOf(
  store: Store,
  job: Job__Output,
  earlier: PartPositions,
  occurrence = job.parent?.occurrence ?? 0,
): Promise<string | undefined> {
  const place = occurrence > 0 ? placeOf(job.task_id) : undefined;
  if (place === undefined) return job.task_id;
  const row = placeOf(place.adder) && (await adderOf(store, job));
  const adder = row?.job ? await earlierNameOf(store, decodeJob(row.job), earlier, row.occurrence) : place.adder;
  if (adder === undefined) return undefined;
  const [siblings, content] = [(await earlier.byAdder()).get(adder), contentHashOf(job)];
  const position = siblings?.positions.get(content);
  if (position === undefined || siblings?.shared.has(content)) return nameAt(adder, place.position);
  return occurrence === 1 ? nameAt(adder, position) : undefined;
}

/** Whether the earlier run had a named part at a position. Throws INVALID_ARGUMENT if it has done work there. */
export async function checkRenamed(store: Store, job: Job__Output, earlier: PartPositions): Promise<boolean> {
  const byAdder = await earlier.byAdder();
  if (byAdder.size === 0) return false;
  const row = await adderOf(store, job);
  const adder = row?.parent !== undefined && byAdder.has(row.taskId) ? row.taskId : '';
  const siblings = byAdder.get(adder);
  const position = siblings?.positions.get(contentHashOf(job));
  if (!siblings || position === undefined) return false;
  // Unless the contents are known to differ, numbers may be ids that tell the work.
  if (siblings.shared.size > 0 || (siblings.contents.size === 1 && placeOf(job.task_id))) return false;
  const done = await workAt(store, earlier, nameAt(adder, position));
  if (done) throw new LtsError('INVALID_ARGUMENT', `${done}; ${advice} without renumbering the others`);
  return true;
}

/**
 * Checks an unnamed part that its adder did not have in the earlier run. Returns a warning if another adder had it, and it has
 * done work. Throws INVALID_ARGUMENT if it has probably moved: its adder had succeeded without it, and no two parts were equal.
 *
 * @param name its name for the earlier run, from `earlierNameOf`
 */
export async function checkOtherAdders(
  store: Store,
  job: Job__Output,
  earlier: PartPositions,
  name: string,
): Promise<string[]> {
  const { names, hasEqualParts } = await earlier.byContent();
  const [other, adder] = [names.get(contentHashOf(job)), placeOf(name)?.adder];
  if (other === undefined || placeOf(other)?.adder === adder) return [];
  const done = await workAt(store, earlier, other);
  if (done === undefined) return [];
  const row = adder ? await findPart(store, earlier.runId, adder) : undefined;
  if (row?.state === 'SUCCEEDED' && !hasEqualParts)
    throw new LtsError('INVALID_ARGUMENT', `${done}, which another part or shard had added; ${advice}`);
  return [
    `part ${job.task_id} runs as a new part, although ${done}; give parts names, so that they are recognized whichever part or shard adds them`,
  ];
}

/** Returns a text if a part of the earlier run has done work. */
async function workAt(store: Store, { runId }: PartPositions, name: string): Promise<string | undefined> {
  const part = await findPart(store, runId, name);
  const versions = await withReruns(store, part ? [part] : []);
  const isDone = versions.some(({ state }) => state === 'SUCCEEDED');
  if (!isDone && !versions.some(({ runState }) => hasSavedSteps(runState?.checkpoint))) return undefined;
  return `its content ${isDone ? 'has succeeded' : 'is partly done'} as part ${name} of run ${runId}`;
}

/** A stored part names its run as its parent, and one that is being added names its adder. */
function adderOf(store: Store, { parent }: Job__Output): Promise<InstanceRow | undefined> {
  return store.status.findInstance({ id: parent?.added_by || (parent?.instance_id ?? '') });
}
