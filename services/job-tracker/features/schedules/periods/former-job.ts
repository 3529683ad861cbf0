import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { PastDefinition, ScheduleRow, ScheduleTask } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';

/** Returns the definition that a schedule had at a time of its life, or undefined for the present one. */
export async function formerJob(
  store: WithStatus<'listDefinitions'>,
  { nodeGroup, taskId, createdAt }: ScheduleRow,
  time: number,
): Promise<Job__Output | undefined> {
  const definitions = createdAt <= time ? [] : await ownDefinitions(store, { nodeGroup, taskId });
  // A definition that was submitted again unchanged has the time of that submit, so even the first may seem too late.
  const found = definitions.find((each) => each.createdAt <= time) ?? definitions.at(-1);
  return found && decodeJob(found.job);
}

/** Returns the earlier definitions of a live schedule, without those of deleted schedules of its task. */
export async function ownDefinitions(
  store: WithStatus<'listDefinitions'>,
  { nodeGroup, taskId }: ScheduleTask,
): Promise<PastDefinition[]> {
  const all = await store.status.listDefinitions(nodeGroup, taskId);
  const deleted = all.findIndex(({ deletedAt }) => deletedAt > 0);
  return deleted < 0 ? all : all.slice(0, deleted);
}
