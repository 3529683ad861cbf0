import { invalidField } from '../../../../../shared/errors/lts-error.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { WithStatus } from '../../../store/status-store.ts';

/** Maximum number of schedules that the search for a circle visits. */
const maxVisitedSchedules = 1_000;

/** Refuses a schedule that would follow itself, since it would run forever. Throws INVALID_ARGUMENT. */
export async function refuseCircle(
  store: WithStatus<'findSchedule'>,
  { task_id: task, node_group: group, followers }: Pick<Job__Output, 'task_id' | 'node_group' | 'followers'>,
): Promise<void> {
  /** The task that each task follows. */
  const before = new Map(followers.map((each) => [each, task]));
  for (const each of before.keys()) {
    const { job } = (await store.status.findSchedule(group, each)) ?? {};
    const next = decodeJob(job ?? Buffer.alloc(0)).followers;
    if (next.includes(task)) {
      const way = [task, each];
      for (let at = before.get(each); at !== undefined && at !== task; at = before.get(at)) way.splice(1, 0, at);
      throw invalidField(
        'followers',
        `followers: these schedules would begin each other for ever: ${[...way, task].join(' → ')}`,
      );
    }
    for (const one of next) if (!before.has(one) && before.size < maxVisitedSchedules) before.set(one, each);
  }
}
