import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ClientHandler } from '../../command.ts';
import { formatLimits, typeRows } from './limit-text.ts';
import type { queueOptions } from './options.ts';
import { reportMissing } from '../../output/report-missing.ts';
import { formatTime } from '../../output/output.ts';

/** lts queue list: counts waiting, ready and running jobs and undelivered results per group. */
export const listQueues: ClientHandler<ValuesOf<typeof queueOptions>> = async ({ options, target, output }) => {
  const request = { node_group: options.group ?? '' };
  const { queues, missing } = await target.call('AdminService/ListQueues', request);
  const limited = queues.some((queue) => queue.limits !== null || typeRows(queue).length > 0);
  const timed = queues.some((queue) => queue.paused_until);
  const keyed = queues.some((queue) => queue.has_keys);
  // Programs rely on the columns of CSV.
  const hasBackoffs = !output.isCsv && queues.some((queue) => queue.in_backoff);
  output.data(queues, () => ({
    head: [
      'group',
      'waiting',
      'ready',
      'executing',
      'oldest ready',
      'workers',
      'free slots',
      'feedback',
      'dead',
      'unclaimed since',
      ...(keyed ? ['held by key'] : []),
      ...(limited ? ['limits'] : []),
      ...(timed ? ['paused until'] : []),
      ...(hasBackoffs ? ['in backoff'] : []),
    ],
    rows: queues.map((queue) => [
      queue.node_group,
      queue.waiting,
      queue.ready,
      queue.executing,
      formatTime(queue.oldest_ready_at),
      queue.workers,
      queue.free_slots,
      queue.feedback,
      queue.feedback_dead,
      formatTime(queue.feedback_unclaimed_since),
      ...(keyed ? [queue.held_by_key] : []),
      ...(limited
        ? [[formatLimits(queue.limits), ...typeRows(queue).map((row) => row.join(': '))].filter(Boolean).join('; ')]
        : []),
      ...(timed ? [formatTime(queue.paused_until ?? 0)] : []),
      ...(hasBackoffs ? [queue.in_backoff ?? 0] : []),
    ]),
  }));
  reportMissing(missing, output);
  return 'ok';
};
