/*
 * The tracker keeps the journal of a durable run whose worker polls, so that a worker in any language needs only two calls.
 *
 * The calls of one attempt are applied one after the other, to a copy of the journal in memory. Each reply follows the
 * commit of its changes. After any failure the copy is dropped, and the next call reads the store again, as a new owner of
 * the group does. Every report can be repeated, because its answer follows from the stored entry.
 *
 * A rewind of the store may have lost steps on which the worker builds. Its attempt is then interrupted, and the next one
 * repeats those steps under the same keys.
 */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { AttemptEnding } from '../../../../shared/grpc/generated/lts/v1/AttemptEnding.ts';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.ts';
import { pageToken } from '../../../../shared/grpc/pages.ts';
import {
  type AttemptName,
  confirmOwnership,
  heldAttempt,
  partitionOf,
  type PolledDeps,
} from '../../core/complete/polled-attempts.ts';
import type { Execution } from '../../core/queue/owned-groups.ts';
import { checkItems } from './check-items.ts';
import { KeptJournal, type KeptJournalDeps, loadJournal } from './kept-journal.ts';
import { StepReports } from './step-reports.ts';
import { toDurableStep } from './step-views.ts';
import { markTags } from '../../store/run-marks.ts';

export type PolledJournalDeps = PolledDeps & KeptJournalDeps;

/** The journal of one attempt, and the end of its last call. */
interface Slot {
  journal: KeptJournal | undefined;
  lastCall: Promise<unknown>;
}

const rewound: AttemptEnding = {
  outcome: 'ATTEMPT_OUTCOME_INTERRUPTED',
  message: 'the store went back in time, and may have lost steps of this attempt',
};

export class PolledJournals {
  readonly #deps: PolledJournalDeps;
  /** The end of an attempt and a takeover both drop its object, and so its journal. */
  readonly #slots = new WeakMap<Execution, Slot>();

  constructor(deps: PolledJournalDeps) {
    this.#deps = deps;
  }

  open(request: ReceivedOf<'TaskService/OpenJournal'>): Promise<ReplyOf<'TaskService/OpenJournal'>> {
    const from = pageToken(request.page_token) ?? 0;
    return this.#withJournal(request, async (journal) => {
      const { entries, next } = await journal.page(from);
      return {
        steps: entries.map((entry) => ({ ...toDurableStep(entry), required: journal.required.has(entry.name) })),
        next_page_token: String(next ?? ''),
        journal_key: journal.key,
        begin_first: journal.needsBegin,
      };
    });
  }

  record(request: ReceivedOf<'TaskService/RecordSteps'>): Promise<ReplyOf<'TaskService/RecordSteps'>> {
    const items = checkItems(request.items);
    return this.#withJournal(request, async (journal, execution) => {
      const reports = new StepReports(this.#deps, journal, execution);
      const steps = [];
      for (const item of items) steps.push(await reports.apply(item));
      return { steps, begin_first: journal.needsBegin, ...(reports.ending && { ending: reports.ending }) };
    });
  }

  /** Runs a call after the earlier ones of its attempt, and commits what it has changed. */
  async #withJournal<T>(
    attempt: AttemptName,
    work: (journal: KeptJournal, execution: Execution) => Promise<T>,
  ): Promise<T | { ending: AttemptEnding }> {
    const execution = await this.#executionOf(attempt);
    if (this.#deps.groups.isInDoubt({ fence: execution.fence, onWorker: false })) return { ending: rewound };
    const slot = this.#slots.get(execution) ?? { journal: undefined, lastCall: Promise.resolve() };
    this.#slots.set(execution, slot);
    const call = slot.lastCall.then(async () => {
      const journal = slot.journal ?? (await this.#load(execution));
      if (!(journal instanceof KeptJournal)) return { ending: journal };
      slot.journal = undefined;
      const reply = await work(journal, execution);
      await journal.commit();
      slot.journal = journal;
      return reply;
    });
    slot.lastCall = call.catch(() => undefined);
    return call;
  }

  /** Throws ATTEMPT_OVER, ATTEMPT_FOREIGN, and the errors of a tracker that is not the owner. */
  async #executionOf(attempt: AttemptName): Promise<Execution> {
    partitionOf(this.#deps, attempt);
    const execution = heldAttempt(this.#deps, attempt)?.execution;
    if (execution && !execution.finishing) return execution;
    await confirmOwnership(this.#deps, attempt);
    throw new LtsError(
      'ATTEMPT_OVER',
      `attempt ${attempt.attempt} of run ${attempt.instance_id} is over; run no further step`,
    );
  }

  #load(execution: Execution): ReturnType<typeof loadJournal> {
    const { directory } = this.#deps;
    const worker = directory.find(execution.worker);
    // After a takeover, the tags of a worker are unknown until it polls again.
    if (worker !== undefined && worker.types.size > 0 && !worker.tags.has(markTags.hasChunks))
      throw new LtsError(
        'INVALID_ARGUMENT',
        'set journal_chunks in TakeTasks; otherwise this worker would not get the run again once it has many steps',
      );
    return loadJournal(this.#deps, execution);
  }
}
