/*
 * Format 2 of a journal: a log of records. The older ones lie in chunks, which never change, and the newest in the
 * checkpoint. So a step writes a few KiB besides its result, however long the run is. Only the checkpoint makes a chunk count.
 */
import type { JournalChunk__Output } from '../grpc/generated/lts/v1/JournalChunk.ts';
import { type Journal, type JournalEntry, jsonOfEntry, type Kinds } from './journal.ts';

export type JournalChunk = JournalChunk__Output;

/** An entry, which replaces that of its name and comes last; or a change of one in its place. Null removes it. */
export type JournalRecord = JournalEntry | { name: string; change: Partial<JournalEntry> | null };

/** The checkpoint. Its `entries` has at most one step that is tried again, for alerts. */
export interface ChunkedJournal extends Journal {
  /** Number of the chunks. */
  chunks: number;
  /** Their approximate size. */
  bytes: number;
  /** The records after them. */
  tail: JournalRecord[];
}

/** Returns a page of the chunks from one number up to another. */
export type ReadChunks = (first: number, last: number) => Promise<readonly Partial<JournalChunk>[]>;

export const maxChunks = 1_000_000;

/** Length of JSON from which a result is kept apart, so that plans and pages need not read it. */
const previewLength = 200;

export function applyRecord(entries: Map<string, JournalEntry>, record: JournalRecord): void {
  if ('change' in record && record.change) return void Object.assign(entries.get(record.name) ?? {}, record.change);
  entries.delete(record.name);
  if (!('change' in record)) entries.set(record.name, record);
}

export function chunkOf(number: number, records: readonly JournalRecord[]): JournalChunk {
  const results: string[] = [];
  // They follow the values, and are counted from the end.
  const longKinds: string[] = [];
  const short = records.map((record) => {
    let entry = record as JournalEntry;
    const [json, kinds] = [jsonOfEntry(entry), JSON.stringify(entry.kinds) ?? ''];
    if (kinds.length > previewLength) entry = { ...entry, kinds: -longKinds.unshift(kinds) };
    if (json.length <= previewLength) return entry;
    results.push(entry.isJsonText ? JSON.stringify(json) : json);
    return { ...entry, value: json.slice(0, previewLength), chunk: number };
  });
  return { number, records: JSON.stringify(short), results: `[${[...results, ...longKinds].join(',')}]` };
}

export function recordsOf({ records = '[]', results }: Partial<JournalChunk>): JournalRecord[] {
  const short = JSON.parse(records) as JournalEntry[];
  if (!results) return short;
  const all = JSON.parse(results) as unknown[];
  const values = all.values();
  return short.map(({ chunk, ...record }) => ({
    ...record,
    ...(chunk !== undefined && { value: values.next().value }),
    ...(typeof record.kinds === 'number' && { kinds: all.at(record.kinds) as Kinds }),
  }));
}

/** Returns a journal in format 1, of any size. Undefined if chunks are missing, as after an erasure, or unreadable. */
export async function wholeJournal(journal: Journal, read: ReadChunks): Promise<Journal | undefined> {
  if (journal['lts.durable'] === 1) return journal;
  const { chunks, tail, bytes: _bytes, hasSaved: _hasSaved, ...fields } = journal as ChunkedJournal;
  const entries = new Map<string, JournalEntry>();
  const isCount = Number.isInteger(chunks) && chunks <= maxChunks;
  const apply = (records: () => JournalRecord[]): boolean => {
    try {
      for (const record of records()) applyRecord(entries, { ...record, name: record.name.toString() });
      return true;
    } catch {
      return false;
    }
  };
  for (let next = 1; isCount && next <= chunks;) {
    const page = await read(next, chunks);
    if (page.length === 0 || page.some(({ number }, at) => number !== next + at)) return undefined;
    if (!apply(() => page.flatMap(recordsOf))) return undefined;
    next += page.length;
  }
  if (!isCount || !apply(() => tail)) return undefined;
  return { ...fields, 'lts.durable': 1, entries: [...entries.values()] };
}
