import type { ListFeedbackRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListFeedbackRequest.ts';
import type { ListFeedbackResponse } from '../../../../shared/grpc/generated/lts/v1/ListFeedbackResponse.ts';
import type { UnclaimedFeedback } from '../../core/feedback/unclaimed-feedback.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import { isChosen } from '../../store/group-choice.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { fitText, textLimit } from '../../core/reads/fit-texts.ts';
import { toJobResult } from '../../core/reads/instance-views.ts';
import { queuePage } from '../../../../shared/grpc/pages.ts';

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
