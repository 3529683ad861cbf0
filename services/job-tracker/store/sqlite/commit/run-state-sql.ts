import { journalPrefix } from '../../../../../shared/workflow/journal.ts';
import type { Database, Statement } from 'better-sqlite3';
import type { RunStateColumns } from '../../common/run-state-columns.ts';
import { stateCodes } from '../../common/codes.ts';

/** The columns of a state that decide about the place of its run. Flags are 0 or 1. */
export interface RunFlags {
  isAsleep: number;
  isHandedOver: number;
  dueBy: number | null;
}

/** The statements for checkpoints, signals and sleep. */
export interface RunStateSql {
  stored: Statement<[seq: number], RunStateColumns & { isAsleep: number; lastSave: number }>;
  marks: Statement<[seq: number], RunFlags>;
  handOver: Statement<[seq: number]>;
  setDueBy: Statement<[seq: number, dueBy: number]>;
  begin: Statement<[seq: number]>;
  hasFence: Statement<[seq: number, fence: number]>;
  forgetLosses: Statement<[seq: number]>;
  save: Statement<[seq: number, sequence: number, checkpoint: string]>;
  replaceCheckpoint: Statement<[{ seq: number; from: string; to: string }]>;
  signal: Statement<[{ seq: number; signals: string; name: string; at: number }]>;
  /** Returns whether the run sleeps. */
  noteMessage: Statement<[seq: number], number>;
  /** For the live and for the ended run. The names are a JSON list. */
  see: Statement<[names: string, seq: number]>[];
  /** Returns whether the run has an unseen signal. */
  sleep: Statement<[seq: number], number>;
  add: Statement<[RunStateColumns & { seq: number }]>;
  /** Copies the state to the row of the end. */
  keep: Statement<[seq: number]>;
  remove: Statement<[seq: number]>;
}

export function prepareRunStateSql(db: Database): RunStateSql {
  return {
    forgetLosses: db.prepare('UPDATE executing SET lost_times = 0 WHERE seq = ? AND lost_times > 0'),
    stored: db.prepare(
      'SELECT is_asleep AS isAsleep, last_save AS lastSave, signals, checkpoint FROM run_state WHERE seq = ?',
    ),
    marks: db.prepare(
      'SELECT is_asleep AS isAsleep, is_handed_over AS isHandedOver, due_by AS dueBy FROM run_state WHERE seq = ?',
    ),
    handOver: db.prepare(
      'INSERT INTO run_state (seq, is_handed_over) VALUES (?, 1) ON CONFLICT DO UPDATE SET is_handed_over = 1',
    ),
    setDueBy: db.prepare('INSERT INTO run_state (seq, due_by) VALUES (?, ?)'),
    begin: db.prepare(
      'UPDATE run_state SET is_asleep = 0, is_handed_over = 0, has_unseen = 0, last_save = 0 WHERE seq = ?',
    ),
    hasFence: db.prepare('SELECT 1 FROM executing WHERE seq = ? AND fence = ?'),
    save: db.prepare(
      `INSERT INTO run_state (seq, last_save, checkpoint) VALUES (?, ?, nullif(?, ''))
       ON CONFLICT DO UPDATE SET last_save = excluded.last_save, checkpoint = excluded.checkpoint WHERE last_save < excluded.last_save`,
    ),
    replaceCheckpoint: db.prepare('UPDATE run_state SET checkpoint = @to WHERE seq = @seq AND checkpoint = @from'),
    signal: db.prepare(
      `INSERT INTO run_state (seq, has_unseen, signals, unseen, signal_times)
       VALUES (@seq, 1, @signals, json_array(@name), json_object(@name, CAST(@at AS INTEGER)))
       ON CONFLICT DO UPDATE SET has_unseen = 1, signals = @signals, unseen = json_insert(coalesce(unseen, '[]'), '$[#]', @name),
         signal_times = json_patch(coalesce(signal_times, '{}'), excluded.signal_times)`,
    ),
    noteMessage: db
      .prepare<[number], number>(
        `INSERT INTO run_state (seq, has_unseen, signals) VALUES (?, 1, '{}')
         ON CONFLICT DO UPDATE SET has_unseen = 1, signals = coalesce(signals, '{}') RETURNING is_asleep`,
      )
      .pluck(),
    see: ['run_state', 'ended'].map((table) =>
      db.prepare<[string, number]>(
        `UPDATE ${table} SET unseen = (SELECT json_group_array(value) FROM json_each(unseen) WHERE value NOT IN (SELECT value FROM json_each(?)))
         WHERE seq = ?`,
      ),
    ),
    sleep: db
      .prepare<[number], number>(
        'INSERT INTO run_state (seq, is_asleep) VALUES (?, 1) ON CONFLICT DO UPDATE SET is_asleep = 1 RETURNING has_unseen',
      )
      .pluck(),
    add: db.prepare(`INSERT INTO run_state (seq, signals, checkpoint) VALUES (@seq, @signals, @checkpoint)
       ON CONFLICT DO UPDATE SET signals = @signals, checkpoint = @checkpoint`),
    keep: db.prepare(
      `UPDATE ended SET (unseen, signals, checkpoint) =
         (SELECT s.unseen, s.signals, iif(ended.state = ${stateCodes.SUCCEEDED} AND s.checkpoint NOT GLOB '${journalPrefix}*', '', s.checkpoint) FROM run_state s WHERE s.seq = ended.seq)
       WHERE seq = (SELECT seq FROM run_state WHERE seq = ?)`,
    ),
    remove: db.prepare('DELETE FROM run_state WHERE seq = ?'),
  };
}
