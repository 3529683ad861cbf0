import type { RunMessage } from '../../../shared/grpc/generated/lts/v1/RunMessage.ts';
import {
  type Format1Until,
  type JournalFields,
  JournalRecords,
} from '../../../shared/workflow/durable/journal-records.ts';
import type { JournalEntry } from '../../../shared/workflow/journal.ts';
import type { ChunkedJournal, JournalRecord } from '../../../shared/workflow/journal-chunks.ts';
import type { JobContext } from '../run/job-context.ts';
import { JournalSender } from './journal-calls.ts';

/** The entries of a journal, and their saves. It takes format 2 when all nodes know it, or when format 1 is full. */
export class JournalLog {
  readonly entries: ReadonlyMap<string, JournalEntry>;
  readonly #context: JobContext;
  readonly #records: JournalRecords;
  /** Undefined in a context that a user's test has made. */
  readonly #sender: JournalSender | undefined;

  constructor(context: JobContext, entries: readonly JournalEntry[]) {
    this.#context = context;
    this.#records = new JournalRecords(context.checkpoint as Partial<ChunkedJournal> | undefined, entries);
    this.entries = this.#records.entries;
    if (context.hasCalls) this.#sender = new JournalSender(context);
  }

  /** @param message the message that the next save consumes */
  append(record: JournalRecord, message?: RunMessage): void {
    this.#records.append(record);
    if (message) this.#sender?.received.push(message);
  }

  save(fields: JournalFields): Promise<void> {
    const { checkpoint, chunks } = this.#records.seal(fields, this.#format1Until());
    this.#sender?.chunks.push(...chunks);
    return this.#context.save(checkpoint);
  }

  #format1Until(): Format1Until {
    const sender = this.#sender;
    return sender === undefined ? 'ever' : sender.prefersChunks ? 'short' : 'full';
  }
}
