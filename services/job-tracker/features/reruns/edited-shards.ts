/* A rerun has the current job of its schedule. These checks keep an edit of it from repeating shards that have succeeded. */
import { isDeepStrictEqual } from 'node:util';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job, Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Sharding__Output } from '../../../../shared/grpc/generated/lts/v1/Sharding.ts';
import { fieldsWhere } from '../../../../shared/job/job-fields.ts';
import { shardCount } from '../../../../shared/job/sharding.ts';
import { hasParts } from '../../core/queue/part-pages.ts';
import { findPart } from '../../core/queue/find-part.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'findSchedule' | 'findInstance' | 'listByIds'>;

/** Fields that a rerun takes from the ended run, or from the steps before. */
const dataFields: ReadonlySet<string> = new Set(['payload', 'content_type', 'ext_params', 'inputs']);
/** The other fields in which a shard must equal an earlier one to take over its result. */
const codeFields = fieldsWhere(({ kind, inShards }) => kind === 'content' && inShards).filter(
  (name) => !dataFields.has(name),
);

/** The effect of an edit on a rerun that keeps work. */
export interface EditedShards {
  /** The sharding that replaces that of the schedule. */
  sharding?: Sharding__Output;
  obstacle?: string;
}

export async function editedShards(store: Store, row: InstanceRow, job: Job__Output): Promise<EditedShards> {
  if (!job.sharding || row.scheduledAt === 0) return {};
  const bytes = (await store.status.findSchedule(row.nodeGroup, row.taskId))?.job;
  if (!bytes) return {};
  const current = decodeJob(bytes);
  // A rerun may have ended before it took over the shards of the run before it.
  const has = async (states: InstanceRow['state'][]): Promise<boolean> =>
    job.repeats !== '' || hasParts(store, row, states);
  if (!current.sharding || !isDeepStrictEqual(codeOf(job), codeOf(current))) {
    const obstacle = 'its succeeded shards would run again because the schedule was edited; undo that edit first';
    return (await has(['SUCCEEDED'])) ? { obstacle } : {};
  }
  if ((await fitsShards(store, row, job.sharding, current.sharding)) || !(await has([]))) return {};
  const { count, parameters, disabled } = job.sharding;
  return { sharding: { ...current.sharding, count, parameters, disabled } };
}

/** Returns what an edit of a step with shards must leave as it is, so that these are kept. Undefined without shards. */
export function shardedWorkOf(job: Job): unknown {
  const { sharding } = job;
  return sharding ? [codeOf(job), shardCount(sharding), sharding.parameters] : undefined;
}

function codeOf(job: Job): unknown {
  return [job.sharding?.broadcast, ...codeFields.map((name) => job[name])];
}

/** Whether an edit has changed at most the parameters of shards that have failed. */
async function fitsShards(
  store: Store,
  { id }: InstanceRow,
  old: Sharding__Output,
  current: Sharding__Output,
): Promise<boolean> {
  if (shardCount(old) !== shardCount(current)) return false;
  for (let index = 0; index < shardCount(old); index++) {
    if ((old.parameters[index] ?? '') === (current.parameters[index] ?? '')) continue;
    const shard = await findPart(store, id, String(index));
    if (shard?.state !== 'FAILED') return false;
  }
  return true;
}
