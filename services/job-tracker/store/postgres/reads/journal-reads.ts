import type { JournalChunk } from '../../../../../shared/workflow/journal-chunks.ts';
import { chunksPerPage, type JournalQueries, type MessageCounts, type MessageRow } from '../../journal-store.ts';
import { page } from '../../page.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { byteLimited } from './page-bytes.ts';

const chunksSql = `SELECT number, records, results FROM (${byteLimited(
  `SELECT number, records, CASE WHEN $4 THEN results ELSE '' END AS results FROM lts.chunk
   WHERE id = $1 AND number BETWEEN $2 AND $3 ORDER BY number LIMIT ${chunksPerPage}`,
  ['records', 'results'],
  'number',
)}) c ORDER BY number`;

const messagesSql = `SELECT number, name, message_id, value, at FROM (${byteLimited(
  `SELECT * FROM lts.message WHERE id = $1 AND ($2::text[] = '{}' OR name = ANY ($2)) AND number > $3 ORDER BY number LIMIT $4`,
  'value',
  'number',
)}) m ORDER BY number`;

const countsSql = `SELECT count(number)::int AS unread, (count(*) - count(number))::int AS received FROM lts.message WHERE id = $1`;

export function journalReads(read: RunStatement): JournalQueries {
  return {
    listChunks: async (...values) => (await read<JournalChunk>(chunksSql, values)).rows,
    countMessages: async (id) => (await read<MessageCounts>(countsSql, [id])).rows[0] as MessageCounts,
    listMessages: async (id, names, after, limit) =>
      page((await read<MessageRow>(messagesSql, [id, names, after, limit])).rows, limit, ({ value }) => value),
  };
}
