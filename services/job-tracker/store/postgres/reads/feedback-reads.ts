import { byteLimited } from './page-bytes.ts';
import type { GroupChoice } from '../../group-choice.ts';
import type { FeedbackRow } from '../../log-and-feedback-rows.ts';
import { isRunKey, taskIdOf } from '../../task-key.ts';
import { finalStateOf, outcomeOf } from '../../common/codes.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { type QueuePlace, queueStart, seqAfter } from '../../../../../shared/grpc/pages.ts';
import { own } from '../function-sets.ts';

interface FeedbackData extends Omit<FeedbackRow, 'state' | 'outcome'> {
  state: number;
  outcome: number | null;
}

/** Maximum number of owed results that are counted in a group. */
const maxCountedResults = 100_000;

const dueSelect = byteLimited(`SELECT * FROM ${own}due_feedback($1, $2, $3, $4, $5)`, 'message', 'seq');

/** Reads by the index (client_id, part, …) of the queue: a page from each partition, then the first rows of all pages. */
const listSelect = `SELECT f.owed AS seq, f.id, i.task_id AS "taskId", i.type, i.due_at AS "scheduledAt", g.name AS "nodeGroup", c.name AS "submitNodeGroup",
    e.state, e.outcome, e.message, e.attempts AS attempt, e.ended_at AS "endedAt", f.deliveries, f.dead, f.next_at AS "nextAt", f.last_error AS "lastError"
  FROM (
    SELECT q.* FROM lts.client_group n CROSS JOIN lts.meta CROSS JOIN LATERAL generate_series(0, meta.partitions - 1) AS p(part)
    CROSS JOIN (VALUES (true, $4::bigint), (false, $5::bigint)) AS d(dead, seq) CROSS JOIN LATERAL (
      SELECT * FROM lts.feedback WHERE client_id = n.client_id AND feedback.part = p.part AND feedback.dead = d.dead AND owed > d.seq ORDER BY owed LIMIT $3) q
    WHERE ${own}is_chosen(n.name, $1) AND (d.dead OR NOT $2) ORDER BY q.dead DESC, q.owed LIMIT $3) f
  JOIN lts.client_group c USING (client_id)
  CROSS JOIN LATERAL (SELECT group_id, task_id, type, due_at FROM lts.instance WHERE id = f.id OFFSET 0) i
  CROSS JOIN LATERAL (SELECT * FROM lts.ended WHERE id = f.id OFFSET 0) e JOIN lts.node_group g USING (group_id) ORDER BY f.dead DESC, f.owed`;

const countSelect = `SELECT c.name AS "submitNodeGroup", q.owed, q.dead FROM lts.client_group c CROSS JOIN LATERAL (
    SELECT count(*) AS owed, count(*) FILTER (WHERE r.dead) AS dead FROM (SELECT dead FROM lts.feedback WHERE client_id = c.client_id LIMIT ${maxCountedResults}) r) q
  WHERE q.owed > 0 ORDER BY c.name`;

/** Reads of the feedback queue. */
export class FeedbackReads {
  readonly #read: RunStatement;

  constructor(read: RunStatement) {
    this.#read = read;
  }

  async readFeedback(
    submitNodeGroup: string,
    partitions: readonly number[],
    afterSeq: number,
    now: number,
    limit: number,
  ): Promise<FeedbackRow[]> {
    return (await this.#read<FeedbackData>(dueSelect, [submitNodeGroup, partitions, afterSeq, now, limit])).rows.map(
      feedbackRow,
    );
  }

  /** Lists dead results first, then the oldest. */
  async listFeedback(
    submitNodeGroup: GroupChoice,
    deadOnly: boolean,
    limit: number,
    after: QueuePlace = queueStart,
  ): Promise<FeedbackRow[]> {
    const values = [submitNodeGroup, deadOnly, limit, seqAfter(after, true), seqAfter(after, false)];
    return (await this.#read<FeedbackData>(listSelect, values)).rows.map(feedbackRow);
  }

  async countFeedback(): Promise<{ submitNodeGroup: string; owed: number; dead: number }[]> {
    return (await this.#read<{ submitNodeGroup: string; owed: number; dead: number }>(countSelect)).rows;
  }
}

function feedbackRow({ bytes: _before, ...row }: FeedbackData & { bytes?: number }): FeedbackRow {
  const scheduledAt = isRunKey(row.taskId) ? row.scheduledAt : 0;
  return {
    ...row,
    taskId: taskIdOf(row.taskId),
    scheduledAt,
    state: finalStateOf(row.state),
    outcome: outcomeOf(row.outcome),
  };
}
