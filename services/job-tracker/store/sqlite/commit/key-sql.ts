import type { Database, Statement } from 'better-sqlite3';
import { hasOwnLimits, type KeyLimitColumns, keyLimitColumns, keyPhases } from '../../common/key-limit-columns.ts';
import { maxTouchedRows, maxWokenKeys } from '../../key-store.ts';

/** A key in its group. */
export interface NotedKey {
  partition: number;
  groupId: number;
  key: string;
}

/** A row of the table `limit_key`. */
export interface StoredKey extends KeyLimitColumns {
  fullAt: number | null;
  wakeAt: number | null;
  restsUntil: number | null;
}

/** A ready or held run of a key. */
export interface KeyedRun {
  priority: number;
  seq: number;
}

/** The facts of a key. Flags are 0 or 1, and `hasQueued` means held or ready runs. */
export type KeyFactsRow = [isStored: number, running: number, hasHolds: number, isRetrying: number, hasQueued: number];

/** The number of the ready runs of a key, and their maxima. */
export type ReadyFactsRow = [ready: number, maxPriority: number, maxSeq: number];

/** The statements of keys, prepared once per connection. Values are positional, in the order of the text. */
export interface KeySql extends FactsSql, Record<RunName, Statement<unknown[]>> {
  stored: Statement<[number, string], StoredKey>;
  burstMs: Statement<[number], number | null>;
  due: Statement<[number, number], NotedKey>;
  /** The first runs of a key in a phase. */
  runs: Statement<[number, string, number, number], [priority: number, seq: number]>;
}

/** The statements that describe a key. */
interface FactsSql {
  facts: Statement<[Omit<NotedKey, 'partition'>], KeyFactsRow>;
  ready: Statement<[number, string], ReadyFactsRow>;
  holds: Statement<[number, string], number>;
  /** The held and ready runs of a key that have a hold. */
  dueHolders: Statement<[number, string], KeyedRun & { phase: number }>;
  /** Whether a key has a row, or runs that are held, ready or before their retry. It takes the group and the key twice. */
  isActive: Statement<[number, string, number, string], number>;
  /** The first due time among the waiting rows of a partition. */
  firstDue: Statement<[number], number | null>;
}

type RunName =
  | 'place'
  | 'setRunning'
  | 'setTimes'
  | 'setLimits'
  | 'wake'
  | 'forget'
  | 'wakeWaiting'
  | 'wakeActive'
  | 'rest'
  | 'endRest'
  | 'hold'
  | 'free'
  | 'freeAtStart';

/** The holds under the name h, each with the row of its run in `task` under the name t, if that run is live. */
export const holdsWithTasks = `key_hold h LEFT JOIN instance i ON i.id = h.id
  LEFT JOIN task t ON t.group_id = i.group_id AND t.task_id = i.task_id AND t.seq = i.seq`;

const wakeOnConflict = 'ON CONFLICT DO UPDATE SET wake_at = 0';

export function prepareKeySql(db: Database): KeySql {
  const run = (text: string): Statement<unknown[]> => db.prepare(text);
  return {
    stored: db.prepare(
      `SELECT ${keyLimitColumns}, full_at AS fullAt, wake_at AS wakeAt, rests_until AS restsUntil FROM limit_key k WHERE group_id = ? AND name = ?`,
    ),
    burstMs: db.prepare<[number], number | null>('SELECT burst_ms FROM node_group WHERE group_id = ?').pluck(),
    due: db.prepare(
      `SELECT part AS partition, group_id AS groupId, name AS key FROM limit_key
       WHERE part = ? AND wake_at <= ? ORDER BY wake_at, group_id, name LIMIT ${maxWokenKeys}`,
    ),
    runs: db
      .prepare<[number, string, number, number], [number, number]>(
        `SELECT key_priority, seq FROM task INDEXED BY task_key WHERE group_id = ? AND limit_key = ? AND key_phase = ?
         ORDER BY key_priority, seq LIMIT ? + 0`,
      )
      .raw(),
    ...prepareFacts(db),

    place: run(
      'UPDATE task SET limit_key = ?, key_phase = ?, key_priority = ?, due_at = ? WHERE group_id = ? AND task_id = ?',
    ),
    setRunning: run(
      `UPDATE task SET key_phase = ${keyPhases.running}, key_priority = ? WHERE group_id = ? AND task_id = ?`,
    ),
    setTimes: run(
      `INSERT INTO limit_key (group_id, name, part, full_at, wake_at) VALUES (?, ?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET full_at = excluded.full_at, wake_at = excluded.wake_at`,
    ),
    setLimits: run(
      `INSERT INTO limit_key (group_id, name, part, max_running, starts_per_second, in_order, paused) VALUES (?, ?, ?, ?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET max_running = excluded.max_running, starts_per_second = excluded.starts_per_second,
         in_order = excluded.in_order, paused = excluded.paused`,
    ),
    rest: run(`INSERT INTO limit_key (group_id, name, part, rests_until) VALUES (?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET rests_until = max(coalesce(rests_until, 0), excluded.rests_until)`),
    endRest: run('UPDATE limit_key SET rests_until = NULL WHERE group_id = ? AND name = ?'),
    hold: run('INSERT OR IGNORE INTO key_hold (group_id, name, id) SELECT group_id, ?, id FROM instance WHERE seq = ?'),
    free: run('DELETE FROM key_hold WHERE group_id = ? AND name = ? AND id = ?'),
    freeAtStart: run(
      'DELETE FROM key_hold WHERE group_id = ? AND name = ? AND id = (SELECT id FROM instance WHERE seq = ?)',
    ),
    wake: run(`INSERT INTO limit_key (group_id, name, part, wake_at) VALUES (?, ?, ?, 0) ${wakeOnConflict}`),
    forget: run(`DELETE FROM limit_key WHERE group_id = ? AND name = ? AND NOT ${hasOwnLimits}`),
    wakeWaiting: run('UPDATE limit_key SET wake_at = 0 WHERE group_id = ? AND wake_at > 0'),
    wakeActive: run(
      `INSERT INTO limit_key (group_id, name, part, wake_at) SELECT DISTINCT t.group_id, t.limit_key, @partition, 0
       FROM (SELECT seq FROM executing UNION ALL
         SELECT * FROM (SELECT seq FROM ready WHERE group_id = @groupId ORDER BY priority, due_at, seq LIMIT ${maxTouchedRows})) r
       CROSS JOIN instance i ON i.seq = r.seq CROSS JOIN task t ON t.group_id = i.group_id AND t.task_id = i.task_id
       WHERE i.group_id = @groupId AND t.limit_key IS NOT NULL
       UNION SELECT group_id, name, @partition, 0 FROM key_hold WHERE group_id = @groupId ${wakeOnConflict}`,
    ),
  };
}

function prepareFacts(db: Database): FactsSql {
  const { retrying, held, ready, running } = keyPhases;
  const named = 'FROM task INDEXED BY task_key WHERE group_id = @groupId AND limit_key = @key AND key_phase';
  const positional = 'FROM task INDEXED BY task_key WHERE group_id = ? AND limit_key = ? AND key_phase';
  return {
    facts: db
      .prepare<[Omit<NotedKey, 'partition'>], KeyFactsRow>(
        `SELECT EXISTS (SELECT 1 FROM limit_key WHERE group_id = @groupId AND name = @key),
           (SELECT count(*) ${named} = ${running}), EXISTS (SELECT 1 FROM key_hold WHERE group_id = @groupId AND name = @key),
           EXISTS (SELECT 1 ${named} = ${retrying}), EXISTS (SELECT 1 ${named} BETWEEN ${held} AND ${ready})`,
      )
      .raw(),
    ready: db
      .prepare<[number, string], ReadyFactsRow>(`SELECT count(*), max(key_priority), max(seq) ${positional} = ${ready}`)
      .raw(),
    holds: db
      .prepare<[number, string], number>('SELECT count(*) FROM key_hold WHERE group_id = ? AND name = ?')
      .pluck(),
    dueHolders: db.prepare(
      `SELECT t.key_priority AS priority, t.seq, t.key_phase AS phase FROM ${holdsWithTasks}
       WHERE h.group_id = ? AND h.name = ? AND t.key_phase IN (${held}, ${ready})`,
    ),
    isActive: db
      .prepare<[number, string, number, string], number>(
        `SELECT EXISTS (SELECT 1 ${positional} BETWEEN ${retrying} AND ${ready})
           OR EXISTS (SELECT 1 FROM limit_key WHERE group_id = ? AND name = ?)`,
      )
      .pluck(),
    firstDue: db.prepare<[number], number | null>('SELECT min(due_at) FROM waiting WHERE part = ?').pluck(),
  };
}
