/*
 * The id of a follower's run follows from its leaders, so that a result that comes again makes no second run. It has the
 * time of their ids. If that is older than the retention, it gets the present time, and a search finds the first run.
 */
import { derivedId, timeOfId } from '../../../../../shared/ids.ts';
import { isTooOld } from '../../../core/queue/old-id.ts';
import { runPages } from '../../../store/find-runs.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';

export interface FollowerStart {
  follower: Pick<ScheduleRow, 'nodeGroup' | 'taskId'>;
  /** Ids of the leaders' runs. */
  leaders: readonly string[];
  /** Id of the run whose result starts the follower. */
  endingId: string;
  now: number;
}

const pageRows = 100;

/** Calls `start` with the id of the follower's run. Returns the id of that run, which `start` returns too. */
export async function withFollowerId(
  store: WithStatus<'listInstances' | 'listAttempts'>,
  { follower: { nodeGroup, taskId }, leaders, endingId, now }: FollowerStart,
  start: (id: string) => Promise<string>,
): Promise<string> {
  const idAt = (time: number): string => derivedId(`follower ${taskId} of ${leaders.join()}`, time);
  try {
    return await start(idAt(Math.max(...leaders.map(timeOfId))));
  } catch (error) {
    if (!isTooOld(error)) throw error;
  }
  // A lost attempt may have reported a success too, whose end was not stored.
  const attempts = await store.status.listAttempts(endingId);
  const { assignedAt = 0 } = attempts.find(({ outcome }) => outcome === 'LOST') ?? attempts.at(-1) ?? {};
  for await (const rows of runPages(store, { nodeGroup, taskId, states: [] }, pageRows)) {
    const first = rows.find(({ id }) => id === idAt(timeOfId(id)));
    if (first !== undefined) return first.id;
    if (rows.some(({ createdAt }) => createdAt < assignedAt)) break;
  }
  return start(idAt(now));
}
