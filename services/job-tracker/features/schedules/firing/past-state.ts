import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { timeOfId } from '../../../../../shared/ids.ts';
import { planOf, timetableOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { PastSchedule } from '../../../store/schedule-store.ts';

/**
 * Returns how a schedule has ended. The store does not keep that, so it follows from whether the schedule had a time
 * left. The fire that makes the last run ends the schedule at the same moment.
 */
export function pastState({ id, nodeGroup, taskId, job, endedAt, answeredAt }: PastSchedule): 'OVER' | 'DELETED' {
  const plan = planOf(decodeJob(job), timeOfId(id));
  if (plan === undefined) return 'DELETED';
  const { times, count, endAt } = plan;
  const fired = answeredAt === endedAt;
  if (fired && count > 0) return 'OVER';
  if (times.kind === 'repeat' && times.fixedDelay)
    return endAt !== 0 && endedAt + (fired ? times.interval : 0) > endAt ? 'OVER' : 'DELETED';
  return timetableOf(plan, spreadOf(nodeGroup, taskId)).next(fired ? endedAt + 1 : endedAt) === undefined
    ? 'OVER'
    : 'DELETED';
}
