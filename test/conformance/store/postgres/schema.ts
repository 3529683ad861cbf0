import { basename } from 'node:path';
import { functionFiles, isShared, own } from '../../../../services/job-tracker/store/postgres/function-sets.ts';
import type { PostgresFixture } from './fixture.ts';

const sharedNames = functionFiles.filter(isShared).map((file) => basename(file, '.sql'));
const ownPrefix = own.replace('lts.', '');

/** Tables and types, without the types of the sets of functions, and the partitions for a time, which are created continuously. */
const relations = `
  SELECT c.oid, CASE relkind WHEN 'c' THEN 2 ELSE 1 END AS kind, relname AS name, relispartition AS "isPart", concat_ws(', ',
    CASE WHEN relispartition THEN 'other rows of ' || (SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = c.oid) END,
    CASE WHEN relkind = 'p' THEN 'by ' || pg_get_partkeydef(c.oid) END,
    CASE WHEN relpersistence <> 'p' THEN 'not logged' END,
    CASE WHEN relreplident = 'f' THEN 'replica identity full' END,
    array_to_string(reloptions, ', ')) AS options
  FROM pg_class c
  WHERE relnamespace = 'lts'::regnamespace AND relkind IN ('r', 'p', 'c') AND (NOT relispartition OR pg_get_expr(relpartbound, c.oid) = 'DEFAULT')
    AND relname !~ '^r[0-9]+_[0-9]+_[0-9a-f]{8}_'`;

const columns = `
  SELECT kind, name, attnum, concat_ws(' ', ' ', attname, format_type(atttypid, atttypmod),
    CASE WHEN attcollation <> typcollation THEN 'collate ' || (SELECT collname FROM pg_collation l WHERE l.oid = attcollation) END,
    CASE WHEN attnotnull THEN 'not null' END,
    'default ' || pg_get_expr(adbin, adrelid),
    CASE WHEN attidentity <> '' THEN 'identity' END,
    CASE WHEN attgenerated <> '' THEN 'generated' END,
    CASE WHEN attstorage <> typstorage THEN CASE attstorage WHEN 'e' THEN 'external' ELSE 'storage ' || attstorage::text END END)
  FROM relation r JOIN pg_attribute ON attrelid = r.oid JOIN pg_type t ON t.oid = atttypid
    LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum
  WHERE attnum > 0 AND NOT attisdropped`;

const functions = `
  SELECT 4, proname, 0, concat_ws(' ', 'function', proname || '(' || pg_get_function_arguments(p.oid) || ') returns', pg_get_function_result(p.oid), lanname,
    CASE provolatile WHEN 'i' THEN 'immutable' WHEN 's' THEN 'stable' END,
    CASE WHEN proisstrict THEN 'strict' END,
    CASE WHEN prosecdef THEN 'as its owner' END,
    CASE WHEN proparallel <> 'u' THEN 'parallel ' || proparallel::text END,
    CASE WHEN prorows NOT IN (0, 1000) THEN 'rows ' || prorows END,
    '(' || array_to_string(proconfig, ', ') || ')')
  FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE pronamespace = 'lts'::regnamespace AND proname = ANY ($1)`;

const linesSql = `
  WITH relation AS (${relations}), line (kind, name, nth, text) AS (
    SELECT kind, name, 0, concat_ws(' ', CASE kind WHEN 2 THEN 'type' ELSE 'table' END, name, '(' || nullif(options, '') || ')') FROM relation
    UNION ALL SELECT * FROM (${columns} AND NOT "isPart") c
    UNION ALL SELECT kind, name, 2000, '  ' || conname || ' ' || pg_get_constraintdef(c.oid) FROM relation r JOIN pg_constraint c ON conrelid = r.oid
      WHERE contype <> 'n' AND NOT "isPart"
    UNION ALL SELECT kind, name, 2001, '  ' || pg_get_indexdef(indexrelid) FROM relation r JOIN pg_index ON indrelid = r.oid
      WHERE NOT "isPart" AND NOT EXISTS (SELECT 1 FROM pg_constraint WHERE conindid = indexrelid)
    UNION ALL SELECT kind, name, 2002, '  ' || pg_get_triggerdef(t.oid) FROM relation r JOIN pg_trigger t ON tgrelid = r.oid WHERE NOT tgisinternal AND NOT "isPart"
    UNION ALL SELECT 3, relname, 0, concat_ws(' ', 'sequence', relname, format_type(seqtypid, NULL), 'from', seqstart, 'by', seqincrement)
      FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid WHERE relnamespace = 'lts'::regnamespace
    UNION ALL SELECT * FROM (${functions}) f)
  SELECT text FROM line ORDER BY kind, name COLLATE "C", nth, text COLLATE "C"`;

/**
 * Describes the schema of a store in lines: tables with their parts, types, sequences, and the shared functions
 * without their texts.
 */
export async function schemaOf(fixture: PostgresFixture): Promise<string> {
  const lines = await fixture.sql<{ text: string }>(linesSql, [sharedNames]);
  return `${lines.map(({ text }) => text.replaceAll('lts.', '')).join('\n')}\n`;
}

/** Reads the texts of all functions from the server, except the sets of other releases. */
export function functionsOf(fixture: PostgresFixture): Promise<{ name: string; text: string }[]> {
  return fixture.sql(
    `SELECT proname AS name, prosrc AS text FROM pg_proc
     WHERE pronamespace = 'lts'::regnamespace AND (proname !~ '^r[0-9]+_' OR starts_with(proname, $1)) ORDER BY 1, 2`,
    [ownPrefix],
  );
}
