import { status } from '@grpc/grpc-js';
import { messageOf, toLtsError } from '../../../shared/errors/lts-error.ts';
import { reasons } from '../../../shared/errors/reasons.ts';
import type { EntryTry, StoredEntry } from '../../../shared/failstore/entry.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { CallDeps } from '../discover/call-owner.ts';
import { isTransient } from '../discover/owner-search.ts';
import type { PendingJob } from '../submit/pending-job.ts';
import { sendBatch } from '../submit/send-batch.ts';
import { heldForCancel } from './cancelled-jobs.ts';
import { orderKeyOfEntry, splitKey } from './entries.ts';
import type { UnsentJobs } from './unsent-jobs.ts';
import { Pass } from './pass.ts';
import { sendCancel } from './send-cancel.ts';
import { PoisonSearch } from './poison-search.ts';

const maxBatchEntries = 500;
const maxBatchBytes = 3 * 1024 * 1024;
const maxConcurrentCancels = 16;
const gatewayAsTracker = 'the server that answers is a gateway; check --trackers, and --advertise of the JobTrackers';
const firstPauseMs = 50;
/** Number of tries after which an entry that makes the scheduler fail is marked dead. */
const maxFaults = 10;
/** Interval between checks while there is nothing to send. New entries wake it earlier. */
const idlePollMs = 30_000;
/** Time without progress after which `sendRest` gives up. A connection is tried again within it. */
const giveUpMs = 3_000;
/** Reasons of a call that no owner has looked at, unless its connection broke. */
const noOwnerReasons = new Set(['NO_TRACKER', 'NOT_OWNER', 'LOADING']);

/** Outcome of one try to send an entry. */
interface SendOutcome {
  entry: StoredEntry;
  /** Kind of outcome. `unreached` and `unanswered` hold the group, `full` and `later` the keys of the entry. */
  kind: 'taken' | 'unreached' | 'unanswered' | 'full' | 'later' | 'refused';
  error: string;
}

/**
 * Empties the FailStore in passes, in order of arrival. A pass tries the entries that existed at its start, so held
 * entries get their next try however many arrive meanwhile. Each entry has its own outcome: accepted → removed;
 * refused permanently → dead; otherwise it waits for the next pass (pass.ts). Passes without progress back off.
 */
export class Drain {
  readonly #deps: CallDeps;
  readonly #unsentJobs: UnsentJobs;
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #poison = new PoisonSearch();
  /** Faults of the scheduler by entry. The stored number of tries also counts calls that reached nobody. */
  readonly #faults = new Map<string, number>();
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #idlePasses = 0;
  /** Whether wake() has scheduled a pass. */
  #woken = false;
  #closed = false;

  constructor(deps: CallDeps, unsentJobs: UnsentJobs, log: Logger, timeoutMs: number) {
    this.#deps = deps;
    this.#unsentJobs = unsentJobs;
    this.#log = log;
    this.#clock = deps.clock;
    this.#timeoutMs = timeoutMs;
    this.#arm(0);
  }

  /** Schedules a pass for a newly stored entry. The entry waits while older ones cannot be sent. */
  stored(): void {
    if (this.#idlePasses === 0) this.wake();
  }

  /** Starts a pass soon, because sending may succeed now. */
  wake(): void {
    this.#idlePasses = 0;
    // Only the first call during a pause sets the timer, so that frequent calls cannot postpone the pass forever.
    if (this.#running !== undefined || this.#woken) return;
    this.#woken = true;
    this.#arm(firstPauseMs);
  }

  /** Sends without backoff until nothing is pending, nothing has gone for a while, or the calls are cut off. */
  async sendRest(): Promise<void> {
    const { store } = this.#unsentJobs;
    const pending = (): number => store.counts.entries - store.counts.dead;
    this.#poison.clear();
    let progressAt = this.#clock.monotonic();
    while (pending() > 0 && !this.#deps.cutoff?.isOver && this.#clock.monotonic() - progressAt < giveUpMs) {
      const before = pending();
      this.wake();
      await (this.#running ?? this.#clock.sleep(firstPauseMs));
      if (pending() < before) progressAt = this.#clock.monotonic();
    }
  }

  /** Stops after the batch in flight. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#timer?.cancel();
    await this.#running;
  }

  #arm(delayMs: number): void {
    this.#timer?.cancel();
    if (this.#closed) return;
    this.#timer = this.#clock.after(
      delayMs,
      () => {
        this.#woken = false;
        this.#running = this.#run().finally(() => {
          this.#running = undefined;
        });
      },
      { unref: true },
    );
  }

  async #run(): Promise<void> {
    let delayMs: number;
    try {
      const sent = await this.#pass();
      const { entries, dead } = this.#unsentJobs.store.counts;
      this.#idlePasses = sent > 0 || entries === dead ? 0 : this.#idlePasses + 1;
      delayMs = entries === dead ? idlePollMs : sent > 0 ? 0 : backoffMs(this.#idlePasses, firstPauseMs, 10_000);
      if (entries === dead) {
        this.#unsentJobs.releaseAll();
        this.#poison.clear();
      }
      if (sent > 0) this.#unsentJobs.logIfDrained();
    } catch (error) {
      this.#log.error('failstore.failed', { error });
      delayMs = backoffMs(++this.#idlePasses, 1_000, 10_000);
    }
    this.#arm(delayMs);
  }

  async #pass(): Promise<number> {
    const pass = new Pass();
    let after = 0;
    const { entries: all, dead } = this.#unsentJobs.store.counts;
    for (let left = all - dead; left > 0 && !this.#closed && !this.#deps.cutoff?.isOver;) {
      const entries = this.#unsentJobs.store.pending(after, maxBatchEntries, maxBatchBytes);
      const last = entries.at(-1);
      if (last === undefined) break;
      after = last.seq;
      left -= entries.length;
      const batch = pass.select(entries, this.#poison, this.#clock.monotonic());
      if (batch.length === 0) await this.#clock.sleep(0);
      else this.#settle(await this.#send(batch), pass);
    }
    return pass.sent;
  }

  #updateQuotas(outcomes: readonly SendOutcome[]): void {
    const groups = new Map<string, SendOutcome[]>();
    for (const outcome of outcomes) {
      if (outcome.kind === 'unreached') continue;
      const { nodeGroup } = splitKey(outcome.entry.key);
      groups.getOrInsert(nodeGroup, []).push(outcome);
    }
    for (const [group, of] of groups) {
      const ids = of.map(({ entry }) => entry.id);
      if (of.some(({ kind }) => kind !== 'unanswered')) this.#poison.answered(group, ids);
      else this.#poison.failed(group, ids, this.#clock.monotonic());
    }
  }

  async #send(batch: readonly StoredEntry[]): Promise<SendOutcome[]> {
    const submits = batch.filter((entry) => entry.kind === 'SUBMIT');
    const cancels = batch.filter((entry) => entry.kind !== 'SUBMIT');
    const outcomes = submits.length === 0 ? [] : await this.#sendSubmits(submits);
    for (let at = 0; at < cancels.length; at += maxConcurrentCancels) {
      outcomes.push(
        ...(await Promise.all(cancels.slice(at, at + maxConcurrentCancels).map((entry) => this.#sendCancel(entry)))),
      );
    }
    return outcomes;
  }

  async #sendSubmits(entries: readonly StoredEntry[]): Promise<SendOutcome[]> {
    const results: (SubmitResult__Output | undefined)[] = [];
    const sink = { settle: (index: number, result: SubmitResult__Output): void => void (results[index] = result) };
    const held = entries.map((entry) => heldForCancel(this.#unsentJobs.store, entry, this.#clock.now()));
    const jobs = entries.map((entry, index): PendingJob => ({
      bytes: held[index] ?? entry.body,
      ...splitKey(entry.key),
      instanceId: entry.id,
      sink,
      index,
      late: true,
    }));
    const { why } = await sendBatch(this.#deps, jobs, this.#timeoutMs);
    return entries.map((entry, index) => {
      const result = results[index];
      if (result === undefined) {
        const isUnreached = noOwnerReasons.has(why.reason) && jobs[index]?.mayBeStored !== true;
        return { entry, kind: isUnreached ? 'unreached' : 'unanswered', error: why.message };
      }
      if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
        this.#log.info('failstore.duplicate', {
          instanceId: entry.id,
          key: entry.key.replace('\n', '/'),
          waiting: result.existing_instance_id,
        });
      // A mistyped address of a tracker can lead to a gateway, even to this one, whose only copy is this entry.
      if (result.outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY' && !this.#deps.router.isGateway)
        return { entry, kind: 'unreached', error: gatewayAsTracker };
      // An earlier try has stored the job with another due time.
      const isKnown = held[index] !== undefined && result.reason === 'INSTANCE_ID_CONFLICT';
      if (isKnown || result.outcome !== 'SUBMIT_OUTCOME_REJECTED') return { entry, kind: 'taken', error: '' };
      const error = `${result.reason}: ${result.message}`;
      if (result.reason === 'OLDER_TRACKER') return { entry, kind: 'later', error };
      return this.#outcomeOfRefusal(entry, result.code ?? status.INTERNAL, error);
    });
  }

  async #sendCancel(entry: StoredEntry): Promise<SendOutcome> {
    try {
      const send = (): Promise<void> => sendCancel(this.#deps, entry, this.#timeoutMs);
      await (this.#deps.cutoff?.run(send) ?? send());
      return { entry, kind: 'taken', error: '' };
    } catch (error) {
      const known = toLtsError(error);
      if (noOwnerReasons.has(known.reason)) return { entry, kind: 'unreached', error: known.message };
      if (isTransient(known.reason)) return { entry, kind: 'unanswered', error: known.message };
      return this.#outcomeOfRefusal(
        entry,
        reasons[known.reason].code,
        `${known.reason}: ${known.reason === 'INTERNAL' ? messageOf(known.cause) : known.message}`,
      );
    }
  }

  #settle(outcomes: readonly SendOutcome[], pass: Pass): void {
    this.#updateQuotas(outcomes);
    const taken: string[] = [];
    const tries: EntryTry[] = [];
    /** An error is recorded on the first entry of a group without an answer, and of an order key that must wait. */
    const recorded = new Set<string>();
    for (const { entry, kind, error } of outcomes) {
      const { nodeGroup } = splitKey(entry.key);
      const isAnswered = kind !== 'unanswered' && kind !== 'unreached';
      if (isAnswered) this.#unsentJobs.release(nodeGroup);
      else pass.holdGroup(nodeGroup);
      if (kind === 'taken' || kind === 'refused') this.#faults.delete(entry.id);
      if (kind === 'taken') taken.push(entry.id);
      else if (kind === 'refused') tries.push({ id: entry.id, error, dead: true });
      else {
        const orderKey = orderKeyOfEntry(entry);
        pass.hold(entry, orderKey);
        if (kind === 'full') pass.holdFull(nodeGroup, orderKey);
        const subject = isAnswered ? (orderKey ?? entry.id) : nodeGroup;
        if (!recorded.has(subject)) tries.push({ id: entry.id, error, dead: false });
        recorded.add(subject);
      }
      if (kind === 'refused')
        this.#log.warn('failstore.dead', {
          entryId: entry.id,
          kind: entry.kind,
          key: entry.key.replace('\n', '/'),
          why: error,
        });
    }
    if (taken.length > 0) this.#unsentJobs.removeSent(taken);
    if (tries.length > 0) this.#unsentJobs.store.recordTries(tries);
    pass.sent += taken.length + tries.filter((one) => one.dead).length;
  }

  #outcomeOfRefusal(entry: StoredEntry, code: number, error: string): SendOutcome {
    if (code === status.RESOURCE_EXHAUSTED) return { entry, kind: 'full', error };
    const isFault = code === status.INTERNAL || code === status.UNKNOWN || code === status.DATA_LOSS;
    const faults = (this.#faults.get(entry.id) ?? 0) + 1;
    this.#faults.set(entry.id, faults);
    return { entry, kind: isFault && faults < maxFaults ? 'later' : 'refused', error };
  }
}
