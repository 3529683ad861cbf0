import { systemClock } from '../../../shared/time/clock.ts';
import { scheduleUpdates } from './schedule-updates.ts';
import type { JobContext } from '../run/job-context.ts';
import type { Runner } from '../run/runner.ts';
import { checkStream, type StreamOptions, withJobSettings } from './stream-options.ts';
import { StreamRun } from './stream-run.ts';

/**
 * Creates a runner that fetches and processes items until none is left. Throws CONFIG_INVALID, with all problems.
 *
 *     export const runners = {
 *       orders: stream({
 *         fetch: ({ shard }, { limit }) => openOrders(shard.index, shard.count, limit),
 *         process: (order) => ship(order),
 *         key: (order) => order.id,
 *       }),
 *     };
 */
export function stream<Item>(options: StreamOptions<Item>): Runner {
  const checked = checkStream(options);
  return (context) => {
    // Hooks and tests may pass a context of their own.
    const own = context as Partial<JobContext>;
    const run = new StreamRun(withJobSettings(checked, own.job?.stream), context, own.clock ?? systemClock);
    // Any other stream gets an update with its next run.
    if (checked.idle === 'wait' && own.hasCalls && own.scheduled)
      run.beforeStep = scheduleUpdates(own as JobContext, checked, (changed) => run.update(changed));
    own.idleWhen?.(() => run.isIdle);
    return run.run();
  };
}
