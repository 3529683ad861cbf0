import type { RunMessage } from '../../../shared/grpc/generated/lts/v1/RunMessage.js';
import { maxStateBytes } from '../../../shared/job/run-state.js';
import { type Journal, type JournalEntry, stateOfEntry } from '../../../shared/workflow/journal.js';
import {
  applyRecord,
  type ChunkedJournal,
  chunkOf,
  type JournalRecord,
} from '../../../shared/workflow/journal-chunks.js';
import type { JobContext } from '../run/job-context.js';
import { JournalSender } from './journal-calls.js';

export type JournalFields = Omit<Journal, 'lts.durable' | 'entries'>;

/** Size from which records leave the checkpoint. PostgreSQL would compress a longer one at each save. */
const maxTailBytes = 1_500;
/** Room that a checkpoint keeps for marks. */
const reservedBytes = 100;
const maxChunkRecords = 100;

export function bytesOf(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value) ?? '');
}

/** The entries of a journal, and their stored form. That takes format 2 when all nodes know it, or when format 1 is full. */
export class JournalLog {
  readonly entries = new Map<string, JournalEntry>();
  readonly #context: JobContext;
  /** Undefined in a context that a user's test has made. */
  readonly #sender: JournalSender | undefined;
  readonly #retrying = new Set<string>();
  readonly #chunked: Pick<ChunkedJournal, 'chunks' | 'bytes' | 'tail'>;

  constructor(context: JobContext, entries: readonly JournalEntry[]) {
    const { chunks = 0, bytes = 0, tail = [] } = (context.checkpoint ?? {}) as Partial<ChunkedJournal>;
    [this.#context, this.#chunked] = [context, { chunks, bytes, tail: [...tail] }];
    if (context.hasCalls) this.#sender = new JournalSender(context);
    for (const entry of entries) this.#apply(entry);
  }

  /** @param message the message that the next save consumes */
  append(record: JournalRecord, message?: RunMessage): void {
    this.#apply(record);
    if (message) this.#sender?.received.push(message);
    const stored = this.#chunked;
    if (stored.chunks === 0) return;
    if (!('change' in record)) stored.tail = stored.tail.filter(({ name }) => name !== record.name);
    stored.tail.push(record);
  }

  save(fields: JournalFields): Promise<void> {
    const [stored, sender] = [this.#chunked, this.#sender];
    if (stored.chunks === 0 || sender === undefined) {
      const journal: Journal = { 'lts.durable': 1, ...fields, entries: [...this.entries.values()] };
      const fits = (): boolean =>
        bytesOf(journal) <= (sender?.prefersChunks ? maxTailBytes : maxStateBytes - reservedBytes);
      if (sender?.isOlder && !fits()) journal.entries = journal.entries.map(shortened);
      if (sender === undefined || journal.entries.length === 0 || fits()) return this.#context.save(journal);
      stored.tail = [...this.entries.values()];
    }
    if (stored.chunks === 0 || bytesOf(stored.tail) > maxTailBytes) this.#seal(sender);
    const [retrying = ''] = this.#retrying;
    const entries = [this.entries.get(retrying) ?? []].flat();
    return this.#context.save({
      'lts.durable': 2,
      ...fields,
      entries,
      hasSaved: this.#hasSaved(),
      ...stored,
    } satisfies ChunkedJournal);
  }

  #hasSaved(): boolean {
    for (const { error } of this.entries.values()) if (!error) return true;
    return false;
  }

  #seal(sender: JournalSender): void {
    const stored = this.#chunked;
    while (stored.tail.length > 0) {
      const chunk = chunkOf(++stored.chunks, stored.tail.splice(0, maxChunkRecords));
      stored.bytes += chunk.records.length + chunk.results.length;
      sender.chunks.push(chunk);
    }
  }

  #apply(record: JournalRecord): void {
    applyRecord(this.entries, record);
    const entry = this.entries.get(record.name);
    if (entry?.tries && stateOfEntry(entry) === 'RETRYING') this.#retrying.add(record.name);
    else this.#retrying.delete(record.name);
  }
}

/** Leaves out what only people read, so that all fits that has fitted with the older server's own workers. */
function shortened({ span: _span, ...entry }: JournalEntry): JournalEntry {
  return entry.error && entry.until !== undefined ? { ...entry, error: { message: 'see the log' } } : entry;
}
