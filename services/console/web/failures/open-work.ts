import { formatCount } from '../format.ts';
import { num, type Queue, type Response } from '../state/calls.ts';
import { useWatch, type Watched } from '../state/live.ts';
import { openCount } from './failure-state.tsx';

/** Number of failed runs that Home and the navigation read. The page Failures reads a hundred times as many. */
export const maxNewestFailures = 300;
const maxCauses = 8;
const [hourMs, failureHours] = [3_600_000, 7 * 24];

/** Watches the causes of the last week's newest failures, the open ones first. */
export function useNewestFailures(): Watched<Response<'StatisticsService/ListFailures'>> {
  const from = (Math.floor(Date.now() / hourMs) - failureHours) * hourMs;
  const request = { time_from: from, max_runs: maxNewestFailures, page_size: maxCauses, open_first: true };
  return useWatch('StatisticsService/ListFailures', request);
}

/** Watches the number of open failures. Its text ends with a plus if older failures were not read. */
export function useOpenFailures(): { count: number; text: string } | undefined {
  const found = useNewestFailures().data;
  if (found === undefined) return undefined;
  const { open, causes = [], searched_after: cutAt } = found;
  const count = open === undefined ? causes.reduce((sum, cause) => sum + openCount(cause), 0) : num(open);
  return { count, text: `${formatCount(count)}${num(cutAt) > 0 ? '+' : ''}` };
}

/** Returns the number of the runs of these groups that wait for their next attempt. */
export function backoffCount(queues: readonly Queue[]): number {
  return queues.reduce((sum, queue) => sum + num(queue.in_backoff), 0);
}
