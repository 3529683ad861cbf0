/* The table lts_outbox of releases up to 0.25.0. No relay submits its rows; `lts outbox move` brings them to lts_submit. */
import { readSlowly } from '../../../shared/grpc/codecs/job-codec.ts';
import { counted } from '../../../shared/text/counted.ts';
import { jobText } from '../transactional/outbox-row.ts';
import type { Statements } from './database/connection.ts';
import { submitStatements } from './submit-sql.ts';

interface OldRow {
  seq: number | string;
  instance_id: string;
  node_group: string;
  created_at: number | string;
  error: string | null;
  /** The encoded job in base64. */
  job: string;
}

/** Counts the rows that no relay of an earlier release is about to submit. */
export async function countOldRows(database: Statements): Promise<number> {
  const { tables, countOld } = submitStatements(database.dialect);
  if (!(await database.rows<{ name: string }>(tables)).some(({ name }) => name === 'lts_outbox')) return 0;
  return Number((await database.rows<{ left_rows: unknown }>(countOld))[0]?.left_rows);
}

export function oldRowsText(count: number): string {
  return `lts_outbox has ${counted(count, 'row')} that no relay submits; run "lts outbox move"`;
}

/**
 * Appends the rows to lts_submit in their order, with their ids, times and errors, and returns their number. A row is
 * deleted after its copy. If that is cut short, the next call copies it again, and its id still makes only one run.
 */
export async function moveOldRows(database: Statements): Promise<number> {
  const { pageOld, insertMoved, removeOld } = submitStatements(database.dialect);
  for (let moved = 0; ;) {
    const rows = await database.rows<OldRow>(pageOld);
    if (rows.length === 0) return moved;
    await database.change(insertMoved, [JSON.stringify(rows.map(movedColumns))]);
    await database.change(removeOld, [JSON.stringify(rows.map(({ seq }) => Number(seq)))]);
    moved += rows.length;
  }
}

function movedColumns({ node_group: group, job, created_at: createdAt, instance_id: id, error }: OldRow): unknown[] {
  try {
    return [group, jobText(readSlowly(Buffer.from(job, 'base64'))), Number(createdAt), id, error];
  } catch {
    return [group, JSON.stringify(job), Number(createdAt), id, 'INVALID_ARGUMENT: the row of lts_outbox held no job'];
  }
}
