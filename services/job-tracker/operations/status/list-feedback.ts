import type { ListFeedbackRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListFeedbackRequest.js';
import type { ListFeedbackResponse } from '../../../../shared/grpc/generated/lts/v1/ListFeedbackResponse.js';
import type { UnclaimedFeedback } from '../../core/feedback/unclaimed-feedback.js';
import type { Ownership } from '../../core/ownership/ownership.js';
import { isChosen } from '../../store/group-choice.js';
import type { WithStatus } from '../../store/status-store.js';
import { chosenGroups } from '../../core/reads/chosen-groups.js';
import { fitText, textLimit } from '../../core/reads/fit-texts.js';
import { toJobResult } from '../../core/reads/instance-views.js';
import { queuePage } from '../../../../shared/grpc/pages.js';

export interface FeedbackListDeps {
  store: WithStatus<'listFeedback'>;
  ownership: Pick<Ownership, 'requireAccepting'>;
  unclaimed: UnclaimedFeedback;
}

/** Lists owed results, and the groups of JobClients that have no receiver. */
export async function listFeedback(
  { store, ownership, unclaimed }: FeedbackListDeps,
  request: ListFeedbackRequest__Output,
): Promise<ListFeedbackResponse> {
  ownership.requireAccepting();
  const choice = chosenGroups(request.submit_node_group, request.submit_node_groups);
  const { page: rows, nextToken } = await queuePage(request, (limit, after) =>
    store.status.listFeedback(choice, request.dead_only, limit, after),
  );
  const max = textLimit(rows.length);
  return {
    entries: rows.map((row) => ({
      result: toJobResult({ ...row, message: fitText(row.message, max) }),
      dead: row.dead,
      next_at: row.nextAt,
      last_error: row.lastError,
    })),
    next_page_token: nextToken,
    unclaimed: unclaimed
      .all()
      .filter((each) => isChosen(each.submitNodeGroup, choice))
      .map(({ submitNodeGroup, owed, since }) => ({ submit_node_group: submitNodeGroup, owed, since })),
  };
}
