/* The calls that store and read the journal of one attempt. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import type { JournalAnswer__Output } from '../../../shared/grpc/generated/lts/v1/JournalAnswer.ts';
import type { JournalSave } from '../../../shared/grpc/generated/lts/v1/JournalSave.ts';
import type { RunMessage } from '../../../shared/grpc/generated/lts/v1/RunMessage.ts';
import { foreignCheckpointText, missingStepsText } from '../../../shared/workflow/durable/resume-journal.ts';
import { type Journal, readJournal } from '../../../shared/workflow/journal.ts';
import { type JournalChunk, wholeJournal } from '../../../shared/workflow/journal-chunks.ts';
import type { SendCheckpoint } from '../run/checkpoints.ts';
import type { JobContext } from '../run/job-context.ts';
import { DoNotRetry } from '../run/outcome.ts';

/** Size from which the chunks of a save go into further calls. */
const maxCallLength = 512 * 1024;

/** Returns all entries of the stored journal, if there is one. */
export async function loadJournal(context: JobContext): Promise<Journal | undefined> {
  const { checkpoint, instanceId: instance_id } = context;
  if (checkpoint === undefined) return undefined;
  const stored = readJournal(JSON.stringify(checkpoint));
  if (stored === undefined) throw new DoNotRetry(foreignCheckpointText);
  const read = async (first: number, last: number): Promise<JournalChunk[]> =>
    (
      await context.calls.call(context.signal, 'JobService/ReadJournal', {
        instance_id,
        first,
        last,
        with_results: true,
      })
    ).chunks;
  const journal = await wholeJournal(stored, read);
  if (journal === undefined) throw new DoNotRetry(missingStepsText);
  return journal;
}

/** Sends each checkpoint with the chunks and receipts that it needs. It keeps all of the attempt, for a store that goes back in time. */
export class JournalSender {
  readonly chunks: JournalChunk[] = [];
  readonly received: RunMessage[] = [];
  prefersChunks = false;
  readonly #context: JobContext;
  /** Numbers of the stored items, and the sequence of the last save that had any. */
  #sent = { chunks: 0, received: 0, sequence: 0 };

  constructor(context: JobContext) {
    this.#context = context;
    context.sendCheckpointsWith(this.#send);
  }

  readonly #send: SendCheckpoint = async (signal, next) => {
    // Later items belong to a later checkpoint.
    const due = { chunks: this.chunks.length, received: this.received.length };
    if (due.chunks + due.received === 0) {
      await this.#call(signal, next());
      return;
    }
    for (;;) {
      const [sent, request] = [this.#sent, next()];
      const end = this.#endOfCall(due.chunks);
      const isLast = end === due.chunks;
      const [chunks, received] = [
        this.chunks.slice(sent.chunks, end),
        isLast ? this.received.slice(sent.received, due.received) : [],
      ];
      const save = { ...request, ...(!isLast && { value: '' }), builds_on: sent.sequence, chunks, received };
      const { has_gap: hasGap } = await this.#call(signal, save);
      if (hasGap) this.#sent = { chunks: 0, received: 0, sequence: 0 };
      else if (chunks.length + received.length > 0)
        this.#sent = { chunks: end, received: sent.received + received.length, sequence: Number(request.sequence) };
      if (isLast && !hasGap) return;
    }
  };

  #endOfCall(limit: number): number {
    let [end, length] = [this.#sent.chunks, 0];
    for (; end < limit && length < maxCallLength; end++) {
      const { records, results } = this.chunks[end] as JournalChunk;
      length += records.length + results.length;
    }
    return end;
  }

  async #call(signal: AbortSignal, save: JournalSave): Promise<JournalAnswer__Output> {
    const { calls, job } = this.#context;
    const { answers } = await calls.call(
      signal,
      'JobService/SaveJournals',
      { node_group: job.nodeGroup, saves: [save] },
      (reply) => {
        const { reason, message } = reply.answers[0] as JournalAnswer__Output;
        if (reason) throw new LtsError(reason as Reason, message);
      },
    );
    const answer = answers[0] as JournalAnswer__Output;
    this.prefersChunks = answer.prefers_chunks;
    return answer;
  }
}
