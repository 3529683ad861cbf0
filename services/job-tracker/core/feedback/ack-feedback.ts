import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.ts';
import { isId } from '../../../../shared/ids.ts';
import { refuse } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { QueueStore } from '../../store/queue-store.ts';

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
