import type { FeedRow, StoredLogRow } from '../../log-and-feedback-rows.ts';
import type { ReadyDemands, ReadyKey } from '../../queue-rows.ts';
import { startOfOrder } from '../../ready-key.ts';
import { levelOf } from '../../common/codes.ts';
import { page } from '../../page.ts';
import { demandSql } from '../../demand.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { byteLimited } from './page-bytes.ts';
import { sqlCodes } from '../sql-codes.ts';

interface LogData extends Omit<StoredLogRow, 'level'> {
  level: number;
}

const feedSelect = byteLimited(
  'SELECT attempt, emitted, text FROM lts.log WHERE id = $1 AND emitted IS NOT NULL AND (attempt, emitted) > ($2, $3) ORDER BY attempt, emitted LIMIT $4',
  'text',
  'attempt, emitted',
);

const logSelect = byteLimited(
  'SELECT l.id, l.line, l.attempt, l.at, l.level, l.text, l.truncated, coalesce(l.dropped, 0) AS dropped, coalesce(l.tail_number, 0) AS "tailNumber" FROM lts.log l WHERE l.id = $1 AND l.emitted IS NULL AND l.line > $2::bigint AND ($3 = 0 OR l.attempt = $3) AND l.line <= $5::bigint ORDER BY l.line LIMIT $4',
  'text',
  'line',
);

const beforeSelect = `SELECT count(*) AS rows FROM (
  SELECT 1 FROM lts.live WHERE state = ${sqlCodes.READY} AND group_id = (SELECT group_id FROM lts.node_group WHERE name = $1) AND (priority, due_at, seq) < ($2, $3, $4) LIMIT $5) r`;

const readyOfGroup = `FROM lts.live WHERE state = ${sqlCodes.READY} AND group_id = (SELECT group_id FROM lts.node_group WHERE name = $1)`;

/** Skips through the index from one priority to the next. */
const oldestSelect = `WITH RECURSIVE p (priority, n) AS (
  SELECT (SELECT priority ${readyOfGroup} ORDER BY priority DESC LIMIT 1), 1
  UNION ALL SELECT (SELECT priority ${readyOfGroup} AND priority < p.priority ORDER BY priority DESC LIMIT 1), n + 1
  FROM p WHERE p.priority IS NOT NULL AND n < $2
)
SELECT p.priority, r.due_at AS "dueAt", r.seq
FROM p, LATERAL (SELECT due_at, seq ${readyOfGroup} AND priority = p.priority ORDER BY due_at, seq LIMIT 1) r
ORDER BY r.due_at, r.seq LIMIT 1`;

const demandsSelect = `WITH l AS MATERIALIZED (
  SELECT ${demandSql} AS demand, priority, due_at, seq FROM lts.live
  WHERE state = ${sqlCodes.READY} AND group_id = (SELECT group_id FROM lts.node_group WHERE name = $1) AND (priority, due_at, seq) > ($2, $3, $4)
  ORDER BY priority, due_at, seq LIMIT $5
)
SELECT ARRAY(SELECT DISTINCT demand FROM l) AS demands, (SELECT count(*) FROM l) = $5 AS more, priority, due_at AS "dueAt", seq
FROM l ORDER BY priority DESC, due_at DESC, seq DESC LIMIT 1`;

/** Reads log lines, queue positions, and the types that ready rows need. */
export class QueueReads {
  readonly #read: RunStatement;

  constructor(read: RunStatement) {
    this.#read = read;
  }

  async listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine = 2 ** 31 - 1,
  ): Promise<{ rows: StoredLogRow[]; nextAfter: number | undefined }> {
    const { rows } = await this.#read<LogData>(logSelect, [id, afterLine, attempt, limit, lastLine]);
    const { rows: found, full } = page(rows, limit, ({ text }) => text);
    const lines = found.map(({ line, attempt: of, at, level, text, truncated, dropped, tailNumber = 0 }) => ({
      id,
      line,
      attempt: of,
      at,
      level: levelOf(level),
      text,
      truncated,
      dropped,
      tailNumber,
    }));
    return { rows: lines, nextAfter: full ? found.at(-1)?.line : undefined };
  }

  async listFeed(
    id: string,
    attempt: number,
    number: number,
    limit: number,
  ): Promise<{ rows: FeedRow[]; full: boolean }> {
    const { rows } = await this.#read<FeedRow>(feedSelect, [id, attempt, number, limit]);
    const found = rows.map((row) => ({ attempt: row.attempt, emitted: row.emitted, text: row.text }));
    return page(found, limit, ({ text }) => text);
  }

  async readEndLines(id: string): Promise<string | undefined> {
    const { rows } = await this.#read<{ lines: string | null }>('SELECT lines FROM lts.ended WHERE id = $1', [id]);
    return rows[0]?.lines ?? undefined;
  }

  async lastLogLine(id: string, attempt: number, skipped: number, lastLine = 2 ** 31 - 1): Promise<number> {
    const text =
      'SELECT line FROM lts.log WHERE id = $1 AND emitted IS NULL AND line <= $4::bigint AND ($2 = 0 OR attempt = $2) ORDER BY line DESC LIMIT 1 OFFSET $3';
    return (await this.#read<{ line: number }>(text, [id, attempt, skipped, lastLine])).rows[0]?.line ?? 0;
  }

  async countBefore(nodeGroup: string, key: ReadyKey, max: number): Promise<number> {
    const { rows } = await this.#read<{ rows: number }>(beforeSelect, [
      nodeGroup,
      key.priority,
      key.dueAt,
      key.seq,
      max,
    ]);
    return rows[0]?.rows ?? 0;
  }

  async oldestReady(nodeGroup: string, maxPriorities: number): Promise<ReadyKey | undefined> {
    return (await this.#read<ReadyKey>(oldestSelect, [nodeGroup, maxPriorities])).rows[0];
  }

  async readDemands(nodeGroup: string, after: ReadyKey = startOfOrder, count: number): Promise<ReadyDemands> {
    const { rows } = await this.#read<{ demands: string[]; more: boolean } & ReadyKey>(demandsSelect, [
      nodeGroup,
      after.priority,
      after.dueAt,
      after.seq,
      count,
    ]);
    if (rows[0] === undefined) return { demands: [], last: undefined, more: false };
    const { demands, more, ...last } = rows[0];
    return { demands, last, more };
  }
}
