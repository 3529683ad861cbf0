import { LtsError } from '../../../../shared/errors/lts-error.js';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.js';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.js';
import { isId } from '../../../../shared/ids.js';
import { refuse } from '../../../../shared/job/field-checks.js';
import { groupCheck } from '../../../../shared/job/job-names.js';
import type { Ownership } from '../ownership/ownership.js';
import type { QueueStore } from '../../store/queue-store.js';

/** Removes a result from the feedback queue of its group, also a dead one. Throws NOT_FOUND. */
export async function ackFeedback(
  { store, ownership }: { store: QueueStore; ownership: Ownership },
  { submit_node_group: group, feedback_id: id }: ReceivedOf<'FeedbackService/AckFeedback'>,
): Promise<ReplyOf<'FeedbackService/AckFeedback'>> {
  ownership.requireAccepting();
  groupCheck(group, 'submit_node_group');
  if (!isId(id)) refuse('feedback_id', id, 'give the id of the run');
  const row = await store.status.findInstance({ id });
  if (!row?.endedAt || !row.job || decodeJob(row.job).submit_node_group !== group)
    throw new LtsError('NOT_FOUND', `group ${group} has no result ${id}; check both, and that the run has ended`);
  await store.settleFeedback({ taken: [id], failed: [] });
  return {};
}
