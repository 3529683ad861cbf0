import { pipeline } from 'node:stream/promises';
import { UsageError } from '../usage-error.ts';
import { allLinesOf, linesOf, maxRecordBytes, readChunks } from './lines.ts';

/** Dialect of a CSV file. */
export interface CsvDialect {
  delimiter: string;
  /** Number of lines before the header, such as `sep=;` of spreadsheets. */
  linesBefore: number;
  /** Whether a space follows each separator of the header, as in hand-written files. Cells then lose leading spaces. */
  isSpaced: boolean;
}

/** A row of a CSV file. */
export interface CsvRow {
  cells: string[];
  /** Location, such as `line 12`. */
  place: string;
}

/** Streams the header and the rows that are not blank. Throws UsageError. */
export async function* csvRows(path: string, dialect: CsvDialect): AsyncGenerator<CsvRow> {
  const { delimiter, linesBefore, isSpaced } = dialect;
  // Loaded on demand, because few commands read CSV.
  const { parse, CsvError } = await import('csv-parse');
  // Track the parser's line separately: parsed rows may still be unread when an error occurs.
  let parsed = 0;
  const rows = parse({
    delimiter,
    info: true,
    ltrim: isSpaced,
    max_record_size: maxRecordBytes,
    on_record: (row: string[], { lines }) => {
      parsed = lines;
      return row;
    },
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    skip_empty_lines: true,
  });
  const fed = pipeline(textOf(path, linesBefore), rows);
  // The loop below gets the same error.
  fed.catch(() => undefined);
  try {
    for await (const { record, info } of rows as AsyncIterable<{ record: string[]; info: { lines: number } }>) {
      // The parser reports the last line of a row, and a cell may span several.
      const place = `line ${linesBefore + info.lines - record.join('').split('\n').length + 1}`;
      if (record.some((cell) => cell.trim() !== '')) yield { cells: record, place };
    }
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const fault =
      error.code === 'CSV_MAX_RECORD_SIZE'
        ? `begins a row of more than ${maxRecordBytes / 1024 / 1024} MiB, or has an unmatched quote (")`
        : 'has an unmatched quote (")';
    throw new UsageError(
      `${await nextRowLocation(path, linesBefore + parsed)} ${fault}; in CSV, put a text that contains quotes in quotes, and double each quote inside it`,
    );
  }
}

/** Reads the start of a file, in which its format shows, whatever its encoding. Throws UsageError. */
export async function startOf(path: string, minLength = 0): Promise<string> {
  const length = minLength + 10_000;
  let start = '';
  for await (const chunk of readChunks(path)) if ((start += chunk.toString()).length > length) break;
  return start.slice(0, length);
}

/**
 * Searches the start of a file for a header, also below a title. `names` are in lower case. `isFirst` says that only
 * empty lines and the `sep=` of a spreadsheet are above them.
 */
export function findCsvHeader(
  start: string,
  isHeader: (names: readonly string[], isFirst: boolean) => boolean,
): { names: string[]; dialect: CsvDialect } | undefined {
  const [declaration = '', declared = ''] = /^"?sep=(.)"?[^\S\n]*(?=\n)/i.exec(start) ?? [];
  let isFirst = true;
  for (const [linesBefore, line] of start.slice(declaration.length).split('\n').entries()) {
    const row = line.split('\r').find((each) => /[^\s",;|]/.test(each)) ?? '';
    for (const delimiter of `${declared},;\t|`) {
      const names = row.split(delimiter).map((cell) => cell.replaceAll('"', '').trim().toLowerCase());
      if (isHeader(names, isFirst)) return { names, dialect: dialectOf(row, delimiter, linesBefore) };
    }
    isFirst &&= line.trim() === '';
  }
  return undefined;
}

/** Returns the dialect of a table that begins with this row. */
export function dialectOf(row: string, delimiter: string, linesBefore: number): CsvDialect {
  const later = row.split(delimiter).filter((cell, at) => at > 0 && cell.trim() !== '');
  const isSpaced = delimiter.trim() !== '' && later.length > 0 && later.every((cell) => cell.startsWith(' '));
  return { delimiter, linesBefore, isSpaced };
}

/** Finds the first row after this line, skipping empty lines. */
async function nextRowLocation(path: string, line: number): Promise<string> {
  for await (const { number } of linesOf(path)) if (number > line) return `line ${number}`;
  // Only the CSV parser counts lines that end in CR alone.
  return `line ${line + 1}`;
}

async function* textOf(path: string, linesBefore: number): AsyncGenerator<string> {
  for await (const { text, number } of allLinesOf(path)) if (number > linesBefore) yield `${text}\n`;
}
