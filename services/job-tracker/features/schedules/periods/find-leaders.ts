import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';

const [pageRows, maxPages] = [1_000, 20];

/** Lists the schedules that name a follower, without their jobs. No index has them, so it gives up in a huge group. */
export async function findLeaders(
  store: WithStatus<'listSchedules'>,
  { nodeGroup, taskId }: ScheduleRow,
): Promise<ScheduleRow[]> {
  const leaders: ScheduleRow[] = [];
  let rows: ScheduleRow[] = [];
  for (let page = 0; page < maxPages; page++) {
    rows = await store.status.listSchedules({ nodeGroup, state: undefined, after: rows.at(-1), limit: pageRows });
    leaders.push(...rows.filter(({ policy }) => policy.followers?.includes(taskId)));
    if (rows.length < pageRows) break;
  }
  return leaders;
}
