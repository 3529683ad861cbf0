import { maxStateBytes } from '../../job/run-state.ts';
import { type Journal, type JournalEntry, isInBackoff } from '../journal.ts';
import { applyRecord, type ChunkedJournal, chunkOf, type JournalChunk, type JournalRecord } from '../journal-chunks.ts';

export type JournalFields = Omit<Journal, 'lts.durable' | 'entries'>;

/** How long a journal keeps format 1: until it is `short` no more, until it is `full`, or for `ever`. */
export type Format1Until = 'short' | 'full' | 'ever';

/** Size from which records leave the checkpoint. PostgreSQL would compress a longer one at each save. */
const maxTailBytes = 1_500;
/** Room that a checkpoint keeps for marks. */
const reservedBytes = 100;
const maxChunkRecords = 100;

function bytesOf(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value));
}

/** The entries of a journal, and their stored form. Both writers use it: the worker of Node.js, and the tracker. */
export class JournalRecords {
  readonly entries = new Map<string, JournalEntry>();
  readonly #retrying = new Set<string>();
  readonly #chunked: Pick<ChunkedJournal, 'chunks' | 'bytes' | 'tail'>;

  /** @param checkpoint the stored checkpoint, of either format, whose whole journal has these entries */
  constructor(checkpoint: Partial<ChunkedJournal> | undefined, entries: readonly JournalEntry[]) {
    const { chunks = 0, bytes = 0, tail = [] } = checkpoint ?? {};
    this.#chunked = { chunks, bytes, tail: [...tail] };
    for (const entry of entries) this.#apply(entry);
  }

  append(record: JournalRecord): void {
    this.#apply(record);
    const stored = this.#chunked;
    if (stored.chunks === 0) return;
    if (!('change' in record)) stored.tail = stored.tail.filter(({ name }) => name !== record.name);
    stored.tail.push(record);
  }

  /** Returns the next checkpoint, and the new chunks that must be stored with it or before it. */
  seal(fields: JournalFields, format1: Format1Until): { checkpoint: Journal; chunks: JournalChunk[] } {
    const stored = this.#chunked;
    if (stored.chunks === 0 || format1 === 'ever') {
      const journal: Journal = { 'lts.durable': 1, ...fields, entries: [...this.entries.values()] };
      const fits = (): boolean =>
        bytesOf(journal) <= (format1 === 'short' ? maxTailBytes : maxStateBytes - reservedBytes);
      if (format1 === 'ever' || journal.entries.length === 0 || fits()) return { checkpoint: journal, chunks: [] };
      stored.tail = [...this.entries.values()];
    }
    const chunks = stored.chunks === 0 || bytesOf(stored.tail) > maxTailBytes ? this.#chunksOfTail() : [];
    const [retrying = ''] = this.#retrying;
    const entries = [this.entries.get(retrying) ?? []].flat();
    const checkpoint: ChunkedJournal = { 'lts.durable': 2, ...fields, entries, hasSaved: this.#hasSaved(), ...stored };
    return { checkpoint, chunks };
  }

  #hasSaved(): boolean {
    for (const { error } of this.entries.values()) if (!error) return true;
    return false;
  }

  #chunksOfTail(): JournalChunk[] {
    const [stored, chunks] = [this.#chunked, [] as JournalChunk[]];
    while (stored.tail.length > 0) {
      const chunk = chunkOf(++stored.chunks, stored.tail.splice(0, maxChunkRecords));
      stored.bytes += chunk.records.length + chunk.results.length;
      chunks.push(chunk);
    }
    return chunks;
  }

  #apply(record: JournalRecord): void {
    applyRecord(this.entries, record);
    const entry = this.entries.get(record.name);
    if (entry && isInBackoff(entry)) this.#retrying.add(record.name);
    else this.#retrying.delete(record.name);
  }
}
