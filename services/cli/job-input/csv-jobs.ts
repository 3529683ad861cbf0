import { didYouMean } from '../../../shared/config/nearest-name.ts';
import type { FileForm } from '../../../shared/job/job-field.ts';
import { jobFieldNamed, jobFieldNames } from '../../../shared/job/job-fields.ts';
import { parseInstant } from '../../../shared/schedule/instant.ts';
import { parseExactly } from '../../../shared/text/exact-json.ts';
import type { JobRecord } from './job-records.ts';
import { type CsvDialect, csvRows, findCsvHeader } from './csv-rows.ts';
import { UsageError } from '../usage-error.ts';

type CellReader = (cell: string, place: string, name: string) => unknown;

/** Parsers of non-text cells. They return JSON values. */
const readers: Partial<Record<FileForm, CellReader>> = { number, time: instant, flag, message, json };

const paramsPrefix = 'ext_params.';

/**
 * Detects the dialect from a header that may stand below titles, comments and empty rows. Returns undefined if the start
 * of the file has none. Throws UsageError if a line above the header could be a job.
 */
export function jobsDialectOf(start: string): CsvDialect | undefined {
  // A faulty first row counts too, and so do names such as "Task Id", so that the refusal can say what is wrong.
  const isDeclared = /^"?sep=/i.test(start);
  const isHeader = (names: readonly string[], isFirst: boolean): boolean =>
    (isFirst &&
      names.some((name, at) => /^(task_id|node_group)$/.test(name) || (isDeclared && at > 0 && name !== ''))) ||
    [/^task[ _-]?id$/, /^node[ _-]?group$/].every((form) => names.some((name) => form.test(name)));
  const dialect = findCsvHeader(start, isHeader)?.dialect;
  if (dialect === undefined) return undefined;
  for (const [index, line] of start.split('\n').slice(0, dialect.linesBefore).entries()) {
    const cells = line
      .replaceAll(/"(?:[^"]|"")*"/g, (quoted) => (quoted === '""' ? '' : 'text'))
      .split(dialect.delimiter);
    if (!line.startsWith('#') && cells.filter((cell) => cell.trim() !== '').length > 1)
      throw new UsageError(
        `line ${index + 1} has several cells, but the header is in line ${dialect.linesBefore + 1}; remove that line, or move it below the header if it is a job`,
      );
  }
  return dialect;
}

/** Reads a CSV file whose header names job fields. An empty cell is an omitted field. Throws UsageError. */
export async function* csvRecords(path: string, dialect: CsvDialect): AsyncGenerator<JobRecord> {
  let names: string[] | undefined;
  for await (const { cells, place } of csvRows(path, dialect))
    if (names === undefined) names = checkHeader(cells, place);
    else yield { place, read: readRow(names, cells, place) };
}

function checkHeader(cells: readonly string[], place: string): string[] {
  const known = [...jobFieldNames, 'payload_json'];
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
        `${place} is the header, and jobs have no field ${JSON.stringify(name)}${didYouMean(name, known)}; remove the column, or name it ${JSON.stringify(paramsPrefix + name)} to give its values to the runner`,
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
