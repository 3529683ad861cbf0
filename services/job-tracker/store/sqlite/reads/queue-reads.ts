import type { Database, Statement } from 'better-sqlite3';
import type { FeedRow, StoredLogRow } from '../../log-and-feedback-rows.ts';
import type { ReadyDemands, ReadyKey } from '../../queue-rows.ts';
import type { HeldEpoch, StoredOwner } from '../../queue-store.ts';
import { startOfOrder } from '../../ready-key.ts';
import { levelOf } from '../../common/codes.ts';
import { page } from '../../page.ts';
import { demandSql } from '../../demand.ts';

interface LogData extends Omit<StoredLogRow, 'level' | 'truncated' | 'id'> {
  level: number;
  truncated: number;
}

const feedSelect = `SELECT attempt, emitted, text FROM log INDEXED BY log_feed
  WHERE seq = (SELECT seq FROM instance WHERE id = unhex(?, '-')) AND emitted IS NOT NULL AND (attempt, emitted) > (?, ?)
  ORDER BY attempt, emitted LIMIT ?`;

type Key = [number, number, number];

/** Short reads: log lines, queue positions, epochs, and the demands of ready rows. */
export class QueueReads {
  readonly #logs: Statement<[string, number, number, { attempt: number }, number], LogData>;
  readonly #lastLog: Statement<[object], number>;
  readonly #feed: Statement<[string, number, number, number], FeedRow>;
  readonly #endLines: Statement<[string], string | null>;
  readonly #before: Statement<[string, number, number, number, number], number>;
  readonly #oldest: Statement<[{ group: number; max: number }], ReadyKey>;
  readonly #group: Statement<[string], number>;
  readonly #key: Statement<[number, ...Key, number], ReadyKey>;
  readonly #last: Statement<[number, ...Key], ReadyKey>;
  readonly #demands: Statement<[number, ...Key, ...Key], string>;
  readonly #epoch: Statement<[number], number>;
  readonly #owners: Statement<[], StoredOwner>;

  constructor(db: Database) {
    this.#logs = db.prepare(
      `SELECT l.line, l.attempt, l.at, l.level, l.text, l.truncated, coalesce(l.dropped, 0) AS dropped, coalesce(l.tail_number, 0) AS tailNumber
       FROM instance i CROSS JOIN log l ON l.seq = i.seq
       WHERE i.id = unhex(?, '-') AND l.emitted IS NULL AND l.line > ? AND l.line <= ? AND (@attempt = 0 OR l.attempt = @attempt) ORDER BY l.line LIMIT ?`,
    );
    this.#lastLog = db
      .prepare<[object], number>(
        `SELECT l.line FROM instance i CROSS JOIN log l ON l.seq = i.seq
         WHERE i.id = unhex(@id, '-') AND l.emitted IS NULL AND l.line <= @lastLine AND (@attempt = 0 OR l.attempt = @attempt) ORDER BY l.line DESC LIMIT 1 OFFSET @skipped`,
      )
      .pluck();
    this.#feed = db.prepare(feedSelect);
    this.#endLines = db
      .prepare<[string], string | null>("SELECT lines FROM instance JOIN ended USING (seq) WHERE id = unhex(?, '-')")
      .pluck();
    this.#before = db
      .prepare<[string, number, number, number, number], number>(
        `SELECT count(*) FROM (SELECT 1 FROM node_group g CROSS JOIN ready r ON r.group_id = g.group_id
         WHERE g.name = ? AND (r.priority, r.due_at, r.seq) < (?, ?, ?) LIMIT ?)`,
      )
      .pluck();
    this.#oldest = db.prepare(
      `WITH RECURSIVE p (priority) AS (
         SELECT (SELECT max(priority) FROM ready WHERE group_id = @group)
         UNION ALL SELECT (SELECT max(priority) FROM ready WHERE group_id = @group AND priority < p.priority)
         FROM p WHERE p.priority IS NOT NULL LIMIT @max)
       SELECT r.priority, r.due_at AS dueAt, r.seq FROM p CROSS JOIN ready r ON r.group_id = @group AND r.priority = p.priority
         AND (r.due_at, r.seq) = (SELECT due_at, seq FROM ready WHERE group_id = @group AND priority = p.priority ORDER BY due_at, seq LIMIT 1)
       ORDER BY r.due_at, r.seq LIMIT 1`,
    );
    this.#group = db.prepare<[string], number>('SELECT group_id FROM node_group WHERE name = ?').pluck();
    const behind = 'FROM ready r WHERE r.group_id = ? AND (r.priority, r.due_at, r.seq) > (?, ?, ?)';
    const key = `SELECT r.priority, r.due_at AS dueAt, r.seq ${behind}`;
    this.#key = db.prepare(`${key} ORDER BY r.priority, r.due_at, r.seq LIMIT 1 OFFSET ?`);
    this.#last = db.prepare(`${key} ORDER BY r.priority DESC, r.due_at DESC, r.seq DESC LIMIT 1`);
    this.#demands = db
      .prepare<[number, ...Key, ...Key], string>(
        `SELECT DISTINCT ${demandSql} ${behind} AND (r.priority, r.due_at, r.seq) <= (?, ?, ?)`,
      )
      .pluck();
    this.#epoch = db.prepare<[number], number>('SELECT epoch FROM ownership WHERE part = ?').pluck();
    this.#owners = db.prepare(
      "SELECT part AS partition, epoch, coalesce(node_id, '') AS nodeId, coalesce(incarnation, '') AS incarnation FROM ownership ORDER BY part",
    );
  }

  listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine = Number.MAX_SAFE_INTEGER,
  ): { rows: StoredLogRow[]; nextAfter: number | undefined } {
    const { rows: found, full } = page(
      this.#logs.iterate(id, afterLine, lastLine, { attempt }, limit),
      limit,
      ({ text }) => text,
    );
    const rows = found.map((row) => ({
      ...row,
      id,
      level: levelOf(row.level),
      truncated: row.truncated === 1,
    }));
    return { rows, nextAfter: full ? found.at(-1)?.line : undefined };
  }

  lastLogLine(id: string, attempt: number, skipped: number, lastLine = Number.MAX_SAFE_INTEGER): number {
    return this.#lastLog.get({ id, attempt, skipped, lastLine }) ?? 0;
  }

  listFeed(id: string, attempt: number, number: number, limit: number): { rows: FeedRow[]; full: boolean } {
    return page(this.#feed.iterate(id, attempt, number, limit), limit, ({ text }) => text);
  }

  readEndLines(id: string): string | undefined {
    return this.#endLines.get(id) ?? undefined;
  }

  countBefore(nodeGroup: string, key: ReadyKey, max: number): number {
    return this.#before.get(nodeGroup, key.priority, key.dueAt, key.seq, max) ?? 0;
  }

  oldestReady(nodeGroup: string, maxPriorities: number): ReadyKey | undefined {
    const group = this.#group.get(nodeGroup);
    return group === undefined ? undefined : this.#oldest.get({ group, max: maxPriorities });
  }

  /**
   * Finds the last key first and reads up to it. Rows that are committed in between are therefore included or come
   * later.
   */
  readDemands(nodeGroup: string, after: ReadyKey = startOfOrder, rows: number): ReadyDemands {
    const group = this.#group.get(nodeGroup);
    if (group === undefined) return { demands: [], last: undefined, more: false };
    const from: Key = [after.priority, after.dueAt, after.seq];
    const full = this.#key.get(group, ...from, rows - 1);
    const last = full ?? this.#last.get(group, ...from);
    const demands = last === undefined ? [] : this.#demands.all(group, ...from, last.priority, last.dueAt, last.seq);
    return { demands, last, more: full !== undefined };
  }

  owners(): StoredOwner[] {
    return this.#owners.all();
  }

  fenced(held: readonly HeldEpoch[]): number[] {
    return held
      .filter(({ partition, epoch }) => this.#epoch.get(partition) !== epoch)
      .map(({ partition }) => partition);
  }
}
