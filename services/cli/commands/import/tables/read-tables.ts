import { basename } from 'node:path';
import { csvRows, findCsvHeader, startOf } from '../../../job-input/csv-rows.ts';
import { readChunks } from '../../../job-input/lines.ts';
import { UsageError } from '../../../usage-error.ts';
import { withInputFile } from '../input-file.ts';
import { readSqlDump } from './sql-dump.ts';
import { describeTable, hasColumns, otherTables, Tables, type TableSpec } from './tables.ts';

const sqlSigns = /^\s*(--|\/\*|(create|insert|replace)\s)/im;

/** Reads the wanted tables from dumps, and from CSV files with one table each. Throws UsageError. */
export async function readTables(files: readonly string[], specs: readonly TableSpec[]): Promise<Tables> {
  const tables = new Tables(specs);
  const wanted = `one of these tables and columns: ${specs.map(describeTable).join('; ')}`;
  for (const file of files)
    await withInputFile(file, async (path, name) => {
      const { found, misfits } = tables;
      const format = await readFile(name, path, tables);
      const isOtherTable = format === 'sql' ? tables.misfits === misfits : otherTables.test(basename(name));
      if (tables.found === found && !isOtherTable)
        throw new UsageError(`${name} is neither an SQL dump nor CSV with a header of ${wanted}`);
    });
  if (tables.found === 0) throw new UsageError(`no file has ${wanted}`);
  return tables;
}

async function readFile(name: string, path: string, tables: Tables): Promise<'sql' | 'csv' | undefined> {
  const start = await startOf(path);
  if (start.startsWith('\x1f')) throw new UsageError(`${name} is compressed; unpack it, or pipe it from zcat to -`);
  // A list of columns in SQL looks like a header.
  const [beforeSql = ''] = start.split(/^\s*(?:create|insert|replace)\s/im);
  const header = findCsvHeader(beforeSql, (names) => tables.specs.some((spec) => hasColumns(spec, names)));
  if (header === undefined) {
    if (!sqlSigns.test(start)) return undefined;
    await readSqlDump(name, readChunks(path), tables);
    return 'sql';
  }
  const { names, dialect } = header;
  const fitting = tables.specs.filter((spec) => hasColumns(spec, names));
  const spec = fitting.find((each) => fitting.length === 1 || basename(name).toLowerCase().includes(each.name));
  if (spec === undefined)
    throw new UsageError(
      `${name} fits several tables; name the file after one of ${fitting.map((each) => each.name).join(', ')}`,
    );
  const add = tables.adder(spec.name, names);
  const blobAt = names.indexOf(spec.blob ?? '\0');
  let isHeader = true;
  for await (const { cells, place } of csvRows(path, dialect)) {
    if (!isHeader)
      add?.(
        cells.map((cell, at) => valueOf(cell, at === blobAt)),
        `${name}: ${place}`,
      );
    isHeader = false;
  }
  return 'csv';
}

/** Returns the bytes of a cell. Tools write NULL in three ways, and blobs in hexadecimal digits. */
function valueOf(cell: string, isBlob: boolean): Buffer {
  if (cell === 'NULL' || cell === '\\N') return Buffer.alloc(0);
  const digits = isBlob ? cell.replace(/^(\\+x|0x)/, '') : cell;
  return isBlob && /^[\da-f]*$/i.test(digits) ? Buffer.from(digits, 'hex') : Buffer.from(cell);
}
