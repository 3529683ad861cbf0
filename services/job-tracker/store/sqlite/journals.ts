/** The statements for chunks and messages. */
import type { Database } from 'better-sqlite3';
import { maxUnreadMessages } from '../../../../shared/job/run-state.ts';
import type { JournalChunk } from '../../../../shared/workflow/journal-chunks.ts';
import {
  chunksPerPage,
  type JournalChange,
  type MessageCounts,
  type MessageRow,
  type SendMessage,
} from '../journal-store.ts';
import { page } from '../page.ts';
import { statement } from './statement.ts';

const ofRun = `seq = (SELECT seq FROM instance WHERE id = unhex(?, '-'))`;

export function storeChange(db: Database, seq: number, { chunks, received }: JournalChange): void {
  for (const chunk of chunks)
    statement(db, 'REPLACE INTO chunk VALUES (@seq, @number, @records, @results)').run({ ...chunk, seq });
  for (const message of received)
    statement(db, 'REPLACE INTO message (seq, name, message_id) VALUES (@seq, @name, @message_id)').run({
      ...message,
      seq,
    });
}

/** Copies the rows of an earlier run. Returns whether it has any. */
export function copyJournal(db: Database, seq: number, earlierId: string): boolean {
  const copy = (table: string, columns: string): number =>
    statement<[number, string]>(
      db,
      `INSERT OR IGNORE INTO ${table} SELECT ?, ${columns} FROM ${table} WHERE ${ofRun}`,
    ).run(seq, earlierId).changes;
  return copy('chunk', 'number, records, results') + copy('message', 'name, message_id, number, at, value') > 0;
}

export function hasMessage(db: Database, seq: number, t: SendMessage): boolean {
  const text = 'SELECT 1 FROM message WHERE seq = @seq AND name = @name AND message_id = @messageId';
  if (statement(db, text).get({ ...t, seq }) !== undefined) return true;
  const earlier = `SELECT 1 FROM message WHERE ${ofRun} AND name = ? AND message_id = ?`;
  return (
    t.earlierIds?.some((id) => statement<string[]>(db, earlier).get(id, t.name, t.messageId) !== undefined) === true
  );
}

/** Returns false if the run has no room for it. */
export function addMessage(db: Database, seq: number, t: SendMessage): boolean {
  const text = `INSERT INTO message SELECT @seq, @name, @messageId, coalesce(max(number), 0) + 1, CAST(@at AS INTEGER), @value
    FROM message WHERE seq = @seq AND number IS NOT NULL HAVING count(*) < ${maxUnreadMessages}`;
  return statement(db, text).run({ ...t, seq }).changes > 0;
}

/** Moves the unread messages of a run behind those of another. */
export function moveMessages(db: Database, seq: number, nextSeq: number): void {
  const copy = `INSERT OR IGNORE INTO message SELECT @nextSeq, name, message_id,
      row_number() OVER (ORDER BY number) + (SELECT coalesce(max(number), 0) FROM message WHERE seq = @nextSeq), at, value
    FROM message WHERE seq = @seq AND number IS NOT NULL`;
  statement(db, copy).run({ seq, nextSeq });
  statement<[number]>(
    db,
    'UPDATE message SET number = NULL, at = NULL, value = NULL WHERE seq = ? AND number IS NOT NULL',
  ).run(seq);
}

export function countMessages(db: Database, id: string): MessageCounts {
  const text = `SELECT count(number) AS unread, count(*) - count(number) AS received FROM message WHERE ${ofRun}`;
  return statement<[string], MessageCounts>(db, text).get(id) as MessageCounts;
}

export function listChunks(
  db: Database,
  id: string,
  first: number,
  last: number,
  withResults: boolean,
): JournalChunk[] {
  const text = `SELECT number, records, ${withResults ? '' : "'' AS "}results FROM chunk WHERE ${ofRun} AND number BETWEEN ? AND ? ORDER BY number`;
  const rows = statement<unknown[], JournalChunk>(db, text).iterate(id, first, last);
  return page(rows, chunksPerPage, ({ records, results }) => records + results).rows;
}

export function listMessages(
  db: Database,
  id: string,
  names: readonly string[],
  after: number,
  limit: number,
): { rows: MessageRow[]; full: boolean } {
  const text = `SELECT number, name, message_id, value, at FROM message INDEXED BY message_unread
    WHERE ${ofRun} AND number > ? AND (@names = '[]' OR name IN (SELECT j.value FROM json_each(@names) j)) ORDER BY number`;
  return page(
    statement<unknown[], MessageRow>(db, text).iterate(id, after, { names: JSON.stringify(names) }),
    limit,
    ({ value }) => value,
  );
}
