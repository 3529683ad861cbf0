import { gapText } from '../../../../shared/log/run-log-limit.ts';
import { droppingLines, type FeedbackSettlement, type LogRow } from '../log-and-feedback-rows.ts';
import { levelCodes } from '../common/codes.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { PgFailure } from './pg-errors.ts';
import { own } from './function-sets.ts';

/** Number of rows of one statement. Small, since its locks and pages are also needed by commits. */
const stepRows = 200;
const stepSettlements = 500;
const stepBytes = 256 * 1024;
/** Maximum number of attempts to number log lines, since a former and a new owner may do so at the same time. */
const maxTries = 4;

const appendSql = `SELECT ${own}append_logs($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)`;

const failSql = `UPDATE lts.feedback f SET deliveries = f.deliveries + 1, last_error = n.message, next_at = n.next_at, dead = n.dead
  FROM unnest($1::uuid[], $2::text[], $3::bigint[], $4::boolean[]) AS n(id, message, next_at, dead) WHERE f.id = n.id`;

const resendSql = 'UPDATE lts.feedback SET dead = false, deliveries = 0, next_at = $1 WHERE dead AND id = ANY ';
const deadOfGroup =
  '(ARRAY(SELECT id FROM lts.feedback WHERE dead AND client_id = (SELECT client_id FROM lts.client_group WHERE name = $2) LIMIT $3))';

/** Appends lines; those of unknown instances, and of other groups, are dropped. */
export async function appendLogs(background: RunStatement, nodeGroup: string, lines: readonly LogRow[]): Promise<void> {
  // All steps join the queue of the connection now, so that no step of a later call comes between them.
  const steps: Promise<void>[] = [];
  for (let from = 0, to = 0; from < lines.length; from = to) {
    to = stepEnd(lines, from);
    const step = lines.slice(from, to);
    const drops = droppingLines(step).map(({ id, attempt, dropThrough: through }) => ({
      id,
      attempt,
      through,
      level: levelCodes.WARN,
      text: gapText(through),
    }));
    const values = [
      step.map(({ id }) => id),
      step.map(({ attempt }) => attempt),
      step.map(({ at }) => at),
      step.map(({ level }) => levelCodes[level]),
      step.map(({ text }) => text),
      step.map(({ truncated }) => truncated),
      step.map(({ tailNumber }) => tailNumber ?? null),
      step.map(({ emitted }) => emitted ?? null),
      nodeGroup,
      JSON.stringify(drops),
    ];
    steps.push(againOnConflict(() => background(appendSql, values)));
  }
  await Promise.all(steps);
}

async function againOnConflict(work: () => Promise<unknown>): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      await work();
      return;
    } catch (error) {
      if (!(error instanceof PgFailure) || error.sqlState !== '23505' || tries === maxTries) throw error;
    }
  }
}

function stepEnd(lines: readonly LogRow[], from: number): number {
  let bytes = 0;
  let to = from;
  while (to < lines.length && to - from < stepRows && bytes < stepBytes) bytes += (lines[to++] as LogRow).text.length;
  return to;
}

/** Stores which results were acknowledged and which deliveries failed. */
export async function settleFeedback(background: RunStatement, { taken, failed }: FeedbackSettlement): Promise<void> {
  for (let from = 0; from < taken.length; from += stepSettlements) {
    await background(`SELECT ${own}take_feedback($1)`, [taken.slice(from, from + stepSettlements)]);
  }
  for (let from = 0; from < failed.length; from += stepSettlements) {
    const step = failed.slice(from, from + stepSettlements);
    const values = [
      step.map(({ id }) => id),
      step.map(({ message }) => message),
      step.map(({ nextAt }) => nextAt),
      step.map(({ dead }) => dead),
    ];
    await background(failSql, values);
  }
}

/** Delivers dead results again, the given ones or all of a group, and returns their number. */
export async function resendFeedback(
  background: RunStatement,
  ids: readonly string[],
  submitNodeGroup: string,
  now: number,
): Promise<number> {
  let total = 0;
  for (let from = 0; from < ids.length; from += stepRows) {
    total += (await background(`${resendSql} ($2::uuid[])`, [now, ids.slice(from, from + stepRows)])).rowCount ?? 0;
  }
  for (let changed = ids.length === 0 ? stepRows : 0; changed === stepRows; total += changed) {
    changed = (await background(`${resendSql} ${deadOfGroup}`, [now, submitNodeGroup, stepRows])).rowCount ?? 0;
  }
  return total;
}

export async function keepLastRuns(background: RunStatement, sched: number, text: string): Promise<void> {
  await background('UPDATE lts.schedule SET last_runs = $2 WHERE sched = $1', [sched, text]);
}
