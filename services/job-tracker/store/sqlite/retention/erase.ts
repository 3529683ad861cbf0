/** Erasure of ended runs, and its reads. */
import type { Database } from 'better-sqlite3';
import { idFromBytes } from '../../../../../shared/ids.ts';
import { arrivalsPerPage, type ContentColumns, erasedColumns, erasedPerStep } from '../../common/erased-columns.ts';
import type { DuplicatePage } from '../../status-store.ts';
import type { BackgroundWork } from '../background-writes.ts';
import { answers } from '../commit/known-ids.ts';
import { usedBytes } from '../database.ts';
import { statement } from '../statement.ts';
import type { Writer } from '../threads/writer.ts';
import { owedOf } from './purge.ts';

/** Maximum size of a store that is rewritten at its close. The copy is in memory, and the close has ten seconds. */
const maxRewrittenBytes = 128 * 1024 * 1024;

const readSql = `SELECT seq, job, policy, checkpoint FROM instance JOIN ended USING (seq) WHERE id = unhex(?, '-')`;
const eraseSqls = [
  `DELETE FROM feedback WHERE (client_id, dead, owed) IN (${owedOf} WHERE e.seq = @seq)`,
  ...['chunk', 'message', 'log'].map((table) => `DELETE FROM ${table} WHERE seq = @seq`),
  `UPDATE attempt SET message = '', late_message = NULL WHERE seq = @seq`,
  `UPDATE ended SET message = '', result = NULL, lines = NULL, late_message = NULL, signals = NULL, unseen = NULL, checkpoint = @checkpoint WHERE seq = @seq`,
  'UPDATE instance SET job = @job, policy = @policy WHERE seq = @seq',
];

/** Only these transactions overwrite what they free, because that would slow down commits and the retention. */
export function* erase(writer: Writer, ids: readonly string[]): BackgroundWork<void> {
  for (let from = 0; from < ids.length; from += erasedPerStep) {
    writer.transact(({ db }) => {
      try {
        db.exec('PRAGMA secure_delete = ON; UPDATE counter SET has_erased = 1');
        for (const id of ids.slice(from, from + erasedPerStep)) eraseRun(db, id);
      } finally {
        db.pragma('secure_delete = OFF');
      }
    });
    // Without commits, nobody else keeps the log short.
    writer.checkpoint(false);
    yield;
  }
}

function eraseRun(db: Database, id: string): void {
  const row = statement<[string], ContentColumns & { seq: number }>(db, readSql).get(id);
  if (row === undefined) return;
  const erased = erasedColumns(row);
  for (const text of eraseSqls) statement(db, text).run(erased);
}

/** Rewrites the file after an erasure. Its unused space has earlier checkpoints, and copies of rows that have moved. */
export function rewriteAfterErasure(db: Database): void {
  if (db.prepare('SELECT has_erased FROM counter').pluck().get() === 1 && usedBytes(db) <= maxRewrittenBytes)
    db.exec('VACUUM; UPDATE counter SET has_erased = 0');
}

const owedSql = `SELECT 1 FROM feedback WHERE (client_id, dead, owed) IN (${owedOf} WHERE e.seq = (SELECT seq FROM instance WHERE id = unhex(?, '-')))`;

export function findOwed(db: Database, ids: readonly string[]): string[] {
  return ids.filter((id) => statement<[string]>(db, owedSql).get(id) !== undefined);
}

const pageEndSql = `SELECT max(seq) FROM (SELECT seq, created_at FROM instance WHERE seq > ? ORDER BY seq LIMIT ${arrivalsPerPage}) WHERE created_at < ?`;
const duplicatesSql = `SELECT id, related_id FROM instance CROSS JOIN node_group g USING (group_id)
  WHERE seq > ? AND seq <= ? AND answer = ${answers.duplicate} AND g.name = ?`;

export function listDuplicates(db: Database, group: string, after: number, until: number): DuplicatePage {
  const nextAfter = statement<number[], number | null>(db, pageEndSql).pluck().get(after, until) ?? undefined;
  const found = statement<unknown[], [Buffer, Buffer]>(db, duplicatesSql)
    .raw()
    .all(after, nextAfter ?? after, group);
  return { rows: found.map(([id, of]) => ({ id: idFromBytes(id), existingId: idFromBytes(of) })), nextAfter };
}
