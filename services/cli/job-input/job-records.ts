import { messageOf } from '../../../shared/errors/lts-error.ts';
import { parseExactly } from '../../../shared/text/exact-json.ts';
import { csvRecords, jobsDialectOf } from './csv-jobs.ts';
import { startOf } from './csv-rows.ts';
import { tooDeepMessage } from './job-from-record.ts';
import { type Line, linesOf, chunksOf } from './lines.ts';
import { UsageError } from '../usage-error.ts';
import { ValueSplitter } from './value-splitter.ts';

/** Pattern of a line with which YAML begins, after any comments. */
const yamlStart = /^\s*(---|%YAML|x-[\w-]+:|jobs:|groups:)/m;

/** An unparsed job in a file. */
export interface JobRecord {
  /** Location of its start, for messages. */
  place: string;
  /** Returns the fields. Throws UsageError if they are unreadable. */
  read: () => unknown;
  /** Returns the exact location that an error message refers to, if known. */
  placeOf?: (message: string) => string;
}

/**
 * Streams the jobs of a file. Formats: JSON lines, a JSON list, multi-line JSON objects, CSV, or the YAML of `lts
 * apply`. Throws UsageError.
 */
export async function* recordsOf(path: string): AsyncGenerator<JobRecord> {
  const first = await firstLine(path);
  if (first === undefined) return;
  if (/^\s*\[/.test(first.text) || startsMultilineObject(first.text)) yield* objectsOf(path);
  else if (/^\s*\{/.test(first.text))
    for await (const { text, number } of linesOf(path)) yield record(text, `line ${number}`);
  else yield* yamlOrCsvRecords(path, first);
}

/** Streams the jobs of YAML or CSV. Both may begin with a comment. */
async function* yamlOrCsvRecords(path: string, first: Line): AsyncGenerator<JobRecord> {
  const start = await startOf(path, first.text.length);
  const yamlAt = start.search(yamlStart);
  // A payload in YAML may contain the header of a CSV file.
  const csv = jobsDialectOf(yamlAt === -1 ? start : start.slice(0, yamlAt));
  if (csv !== undefined) yield* csvRecords(path, csv);
  else if (/^\s*#/.test(first.text) || yamlStart.test(first.text)) yield* yamlRecords(path);
  else
    throw new UsageError(
      `line ${first.number} is not JSON: ${short(first.text)}; a CSV file begins with the names of its fields, such as task_id,node_group`,
    );
}

/** Whether the line starts an object that ends on a later line. */
function startsMultilineObject(line: string): boolean {
  if (!/^\s*\{/.test(line)) return false;
  const splitter = new ValueSplitter();
  for (const _whole of splitter.add(line)) return false;
  return splitter.isWithinValue;
}

async function* yamlRecords(path: string): AsyncGenerator<JobRecord> {
  const { entriesOf } = await import('./yaml/read-entries.ts');
  const asLine = (place: string): string => `line ${place.slice(place.lastIndexOf(':') + 1)}`;
  for (const { list, place, value, placeOf } of entriesOf(path)) {
    const line = asLine(place);
    if (list !== 'jobs') throw new UsageError(`${line} is a group; lts apply sets the limits of groups`);
    yield { place: line, read: () => value, placeOf: (message) => asLine(placeOf(message)) };
  }
}

async function firstLine(path: string): Promise<Line | undefined> {
  for await (const line of linesOf(path)) return line;
  return undefined;
}

function record(text: string, place: string): JobRecord {
  const read = (): unknown => {
    try {
      return parseExactly(text);
    } catch (error) {
      if (error instanceof RangeError) throw new UsageError(`${place} ${tooDeepMessage}`);
      // The error may lie beyond the part of a long line that is shown.
      const at = Number(/at position (\d+)/.exec(messageOf(error))?.[1] ?? 0);
      const rest = at === 0 ? '' : short(text.slice(at));
      throw new UsageError(`${place} is not JSON: ${short(text)}${rest === '' ? '' : `; wrong from here on: ${rest}`}`);
    }
  };
  return { place, read };
}

const short = (text: string): string => text.trim().replaceAll(/\s+/g, ' ').slice(0, 80);

/** Streams a JSON list of objects, or consecutive objects, each of which may span lines. */
async function* objectsOf(path: string): AsyncGenerator<JobRecord> {
  const splitter = new ValueSplitter();
  for await (const piece of chunksOf(path))
    for (const { text, line } of splitter.add(piece)) yield record(text, `line ${line}`);
  splitter.end();
}
