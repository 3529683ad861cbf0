/*
 * Releases up to 0.25.0 have stored some tasks under a hash of their text (`shared/job/names/hashed-names.ts`). A job that
 * names such a task by its text gets the stored id, so that no task exists twice. In the other direction, a client of
 * 0.25.0 that sends a hash gets the text, if a task lives under that.
 */
import { encodeJob, hasField, mapField, withoutFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { hashedTaskIds } from '../../../../shared/job/names/hashed-names.ts';
import { isTaskId } from '../../../../shared/job/names/name-rule.ts';
import { olderTaskIdForm } from '../../../../shared/job/names/older-names.ts';
import { originalTaskId, shownTaskId, typedHashForm } from '../../../../shared/job/names/shown-task-id.ts';
import type { WithStatus } from '../../store/status-store.ts';

type Store = WithStatus<'findLiveTasks'>;
/** Returns the id under which a task is stored, or else the given one. */
export type StoredId = (taskId: string) => string;

/** Numbers of the fields `followers` and `follows_all`. */
const followerFields: ReadonlySet<number> = new Set([40, 41]);

/** Whether an encoded job may name a task that is stored under another id. It decodes only the task id. */
export function mayNameHashedTask(job: Buffer): boolean {
  let taskId = '';
  mapField(job, [1], (bytes) => {
    taskId = bytes.toString();
    return bytes;
  });
  return (
    (taskId !== '' && !olderTaskIdForm.test(taskId)) || typedHashForm.test(taskId) || hasField(job, followerFields)
  );
}

/** Returns the other ids under which the task of a job may be stored. */
export function otherIdsOf(job: Job__Output): string[] {
  const original = originalTaskId(job);
  if (original !== '') return hashedTaskIds(original).includes(job.task_id) ? [original] : [];
  return isTaskId(job.task_id) ? hashedTaskIds(job.task_id) : [];
}

/** Returns a name that is the same for both ids of a task. Undefined if it can have only one id. */
export function commonNameOf(job: Job__Output): string | undefined {
  return otherIdsOf(job).length > 0 ? `${job.node_group} ${shownTaskId(job)}` : undefined;
}

/**
 * Finds the stored ids of the tasks that jobs of one group name. It reads the store once, or not at all.
 *
 * @param declared task ids that count although their schedules have ended, because an apply must not repeat those
 */
export async function findStoredIds(
  { status }: Store,
  nodeGroup: string,
  jobs: readonly Job__Output[],
  declared: ReadonlySet<string> = new Set(),
): Promise<StoredId> {
  const others = new Map<string, string[]>();
  for (const job of jobs) {
    others.set(job.task_id, otherIdsOf(job));
    for (const text of [...job.followers, ...job.follows_all])
      if (!others.has(text)) others.set(text, hashedTaskIds(text));
  }
  const ids = [...others].flatMap(([taskId, more]) => (more.length === 0 ? [] : [taskId, ...more]));
  const live = new Set(ids.length === 0 ? [] : await status.findLiveTasks(nodeGroup, ids.filter(isTaskId)));
  const storedId: StoredId = (taskId) =>
    [taskId, ...(others.get(taskId) ?? [])].find((id) => live.has(id) || declared.has(id)) ?? taskId;
  // If both ids of a task come together, the first job decides.
  for (const job of jobs) live.add(storedId(job.task_id));
  return storedId;
}

/** Returns the fields of a job that differ with the stored ids of its tasks, or undefined if none does. */
export function renamedFields(job: Job__Output, storedId: StoredId): Partial<Job__Output> | undefined {
  const { task_id: taskId, followers, follows_all: leaders } = job;
  if ([taskId, ...followers, ...leaders].every((each) => storedId(each) === each)) return undefined;
  return {
    task_id: storedId(taskId),
    ...(storedId(taskId) !== taskId && !job.original_task_id && { original_task_id: taskId }),
    followers: followers.map(storedId),
    follows_all: leaders.map(storedId),
  };
}

/** Returns the bytes of a job with these fields. All others stay as they are. */
export function renamedBytes(job: Buffer, fields: Partial<Job__Output>): Buffer {
  // Appending a field to a message sets it.
  return Buffer.concat([...withoutFields(job, [1, ...followerFields]), encodeJob(fields)]);
}
