import { pipeline } from 'node:stream/promises';
import { didYouMean } from '../../../shared/config/nearest-name.js';
import type { FileForm } from '../../../shared/job/job-field.js';
import { jobFieldNamed, jobFieldNames } from '../../../shared/job/job-fields.js';
import { parseInstant } from '../../../shared/schedule/instant.js';
import { parseExactly } from '../../../shared/text/exact-json.js';
import type { JobRecord } from './job-records.js';
import { allLinesOf, linesOf, maxRecordBytes } from './lines.js';
import { UsageError } from '../usage-error.js';

/** Dialect of a CSV file. */
export interface CsvDialect {
  delimiter: string;
  /** Whether `sep=;` precedes the header, as spreadsheets write it. */
  hasSeparatorLine: boolean;
}

type CellReader = (cell: string, place: string, name: string) => unknown;

/** Parsers of non-text cells. They return JSON values. */
const readers: Partial<Record<FileForm, CellReader>> = { number, time: instant, flag, message, json };

const payloads = ['payload_text', 'payload_json'];
const paramsPrefix = 'ext_params.';

/** Detects the dialect from the first line. Returns undefined if it is not a CSV header. */
export function detectCsvDialect(line: string): CsvDialect | undefined {
  if (/^\s*[{[]/.test(line)) return undefined;
  const separator = /^"?sep=(.)"?\s*$/i.exec(line)?.[1];
  if (separator !== undefined) return { delimiter: separator, hasSeparatorLine: true };
  const delimiter = /(?:^|[,;\t|])\s*"?\s*(?:task_id|node_group)\s*"?\s*([,;\t|]|$)/i.exec(line)?.[1];
  if (delimiter === undefined) return undefined;
  const found = delimiter === '' ? /[,;\t|]/.exec(line)?.[0] : delimiter;
  return { delimiter: found ?? ',', hasSeparatorLine: false };
}

/** Reads a CSV file whose header names job fields. An empty cell is an omitted field. Throws UsageError. */
export async function* csvRecords(
  path: string,
  { delimiter, hasSeparatorLine }: CsvDialect,
): AsyncGenerator<JobRecord> {
  // Loaded on demand, because few commands read CSV.
  const { parse, CsvError } = await import('csv-parse');
  // Track the parser's line separately: parsed rows may still be unread when an error occurs.
  let parsed = 0;
  const rows = parse({
    delimiter,
    info: true,
    ltrim: await hasSpacedHeader(path, { delimiter, hasSeparatorLine }),
    max_record_size: maxRecordBytes,
    on_record: (row: string[], { lines }) => {
      parsed = lines;
      return row;
    },
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    skip_empty_lines: true,
  });
  const fed = pipeline(textOf(path, hasSeparatorLine), rows);
  // The loop below gets the same error.
  fed.catch(() => undefined);
  let names: string[] | undefined;
  const before = hasSeparatorLine ? 1 : 0;
  try {
    for await (const { record, info } of rows as AsyncIterable<{ record: string[]; info: { lines: number } }>) {
      // The parser reports the last line of a row, and a cell may span several.
      const place = `line ${before + info.lines - record.join('').split('\n').length + 1}`;
      if (names === undefined) names = checkHeader(record, place);
      else if (record.some((cell) => cell.trim() !== '')) yield { place, read: readRow(names, record, place) };
    }
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const fault =
      error.code === 'CSV_MAX_RECORD_SIZE'
        ? `begins a row of more than ${maxRecordBytes / 1024 / 1024} MiB, or has an unmatched quote (")`
        : 'has an unmatched quote (")';
    throw new UsageError(
      `${await nextRowLocation(path, before + parsed)} ${fault}; in CSV, put a text that contains quotes in quotes, and double each quote inside it`,
    );
  }
}

/**
 * Whether a space follows each separator of the header, as in hand-written files. Such spaces are then trimmed from the
 * cells too.
 */
async function hasSpacedHeader(path: string, { delimiter, hasSeparatorLine }: CsvDialect): Promise<boolean> {
  for await (const { text, number } of linesOf(path)) {
    if (hasSeparatorLine && number === 1) continue;
    const later = text
      .split(delimiter)
      .slice(1)
      .filter((name) => name.trim() !== '');
    return delimiter.trim() !== '' && later.length > 0 && later.every((name) => name.startsWith(' '));
  }
  return false;
}

/** Finds the first row after this line, skipping empty lines. */
async function nextRowLocation(path: string, line: number): Promise<string> {
  for await (const { number } of linesOf(path)) if (number > line) return `line ${number}`;
  // Only the CSV parser counts lines that end in CR alone.
  return `line ${line + 1}`;
}

async function* textOf(path: string, withoutFirst: boolean): AsyncGenerator<string> {
  for await (const { text, number } of allLinesOf(path)) if (number > 1 || !withoutFirst) yield `${text}\n`;
}

function checkHeader(cells: readonly string[], place: string): string[] {
  const known = [...jobFieldNames, ...payloads];
  const names = cells.map((cell) => {
    const name = cell.trim().replace(/^ext_params\./i, paramsPrefix);
    return known.find((field) => field === name.toLowerCase()) ?? name;
  });
  const seen = new Set<string>();
  names.forEach((name) => {
    if (name === '') return;
    if (seen.has(name)) throw new UsageError(`${place} has ${name} twice`);
    seen.add(name);
    if (!known.includes(name) && !(name.startsWith(paramsPrefix) && name.length > paramsPrefix.length))
      throw new UsageError(
        `${place} is the header, and jobs have no field ${JSON.stringify(name)}${didYouMean(name, known)}`,
      );
  });
  return names;
}

function readRow(names: readonly string[], cells: readonly string[], place: string): () => unknown {
  return () => {
    const job: Record<string, unknown> = {};
    const params: Record<string, string> = {};
    cells.forEach((cell, index) => {
      const name = names[index] ?? '';
      if (cell === '') return;
      if (name === '')
        throw new UsageError(
          `${place} has a value in a column without a name: ${cell.slice(0, 80)}; put a value that contains the separator in quotes`,
        );
      if (name.startsWith(paramsPrefix)) params[name.slice(paramsPrefix.length)] = cell;
      else if (name === 'payload_text') job[name] = cell;
      else {
        const value = cell.trim();
        const reader = name === 'payload_json' ? json : readers[jobFieldNamed(name)?.form ?? 'text'];
        job[name] = reader === undefined ? value : reader(value, place, name);
      }
    });
    return Object.keys(params).length === 0 ? job : { ...job, ext_params: params };
  };
}

/** Parses an integer. Other values stay text, so that the job check can say what is expected. */
function number(cell: string): unknown {
  return /^-?\d+(?:\.0+)?$/.test(cell) ? Number(cell) : cell;
}

/** Parses a time, also with a space between date and time, as spreadsheets write it. */
function instant(cell: string, place: string): unknown {
  const time = parseInstant(cell.replace(/^(\d{4}-\d\d-\d\d) (?=\d)/, '$1T'));
  if (time === undefined)
    throw new UsageError(
      `${place} has the time ${JSON.stringify(cell.slice(0, 80))}; write it with its zone, such as 2026-12-31T23:00:00Z or 2027-01-01 00:00:00+01:00, or as milliseconds since 1970`,
    );
  return time;
}

function flag(cell: string): unknown {
  const word = cell.toLowerCase();
  return word === 'true' ? true : word === 'false' ? false : cell;
}

function message(cell: string): unknown {
  try {
    return parseExactly(cell);
  } catch {
    return cell;
  }
}

function json(cell: string, place: string, name: string): unknown {
  try {
    return parseExactly(cell);
  } catch {
    const advice = name === 'payload_json' ? '; give text as payload_text' : '';
    throw new UsageError(`${place} has a ${name} that is not JSON: ${cell.slice(0, 80)}${advice}`);
  }
}
