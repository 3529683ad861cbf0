import { formatCount } from '../format.ts';
import { num, type Queue, type Response } from '../state/calls.ts';
import { useWatch, type Watched } from '../state/live.ts';

/** Number of open failures at which Home and the navigation stop counting. The page Failures counts a hundred times as many. */
const maxNewestFailures = 300;
const maxCauses = 8;
const [hourMs, failureHours] = [3_600_000, 7 * 24];

/** Watches the causes of the last week's newest open failures. */
export function useNewestFailures(): Watched<Response<'StatisticsService/ListFailures'>> {
  const from = (Math.floor(Date.now() / hourMs) - failureHours) * hourMs;
  const request = { time_from: from, max_runs: maxNewestFailures, page_size: maxCauses, open_first: true };
  return useWatch('StatisticsService/ListFailures', request);
}

/** Watches the number of open failures. Its text ends with a plus if it is a lower bound. */
export function useOpenFailures(): { count: number; text: string } | undefined {
  const found = useNewestFailures().data;
  if (found === undefined) return undefined;
  const count = num(found.open);
  return { count, text: `${formatCount(count)}${found.more_open ? '+' : ''}` };
}

/** Returns the number of the runs of these groups that wait for their next attempt. */
export function backoffCount(queues: readonly Queue[]): number {
  return queues.reduce((sum, queue) => sum + num(queue.in_backoff), 0);
}
