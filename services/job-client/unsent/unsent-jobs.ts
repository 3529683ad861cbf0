import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { NewEntry } from '../../../shared/failstore/entry.ts';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import { newSubmitResult } from '../../../shared/grpc/codecs/hot-codecs.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { CancelJobRequest } from '../../../shared/grpc/generated/lts/v1/CancelJobRequest.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { LogFields, Logger } from '../../../shared/log/logger.ts';
import { Outage } from '../../../shared/log/outage.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { fieldsOf, keyOf, type PendingJob } from '../submit/pending-job.ts';
import { rejected } from '../submit/send-batch.ts';
import { cancelEntry, splitKey, submitEntry } from './entries.ts';
import { hashedTaskIds } from '../../../shared/job/names/hashed-names.ts';

/*
 * What could not be sent, on this disk, until it can.
 *
 * A job comes here when no tracker took it in time. From then on:
 * - its key (task and group) is held: later submits and cancels of the key through this process queue behind it, and are
 *   sent one after the other in their order;
 * - its order key (`limit_key` and group) is held likewise, for later submits;
 * - its group goes straight here, without waiting for a tracker each time, until the drain (drain.ts) has an answer
 *   for the group. A job that comes early, because of its caller's deadline, does not hold its group.
 * A refusal (RESOURCE_EXHAUSTED too) is an answer and goes to the caller; it never comes here from a submit.
 *
 * Entries are sent with the ids that they were first sent with. What the scheduler has taken already, because only the
 * answer was lost, it knows again. An entry that is refused for good is set apart as dead, for a person to see and resend;
 * it holds no key.
 *
 * A flush does not undo what came later by other ways: the store of the scheduler replaces a waiting instance only by a
 * younger one (by the time in its id), and a cancel by task spares instances younger than the cancel.
 */

/** Time for which entries are collected for one transaction, in milliseconds. */
const batchWindowMs = 1;
/** Maximum entries in one transaction. */
const maxBatchEntries = 1_000;
const maxBatchBytes = 4 * 1024 * 1024;

interface BufferedEntry {
  entry: NewEntry;
  done: (error: LtsError | undefined) => void;
}

/** Stores entries, several in one transaction, and knows which keys and groups are held. */
export class UnsentJobs {
  readonly store: FailStore;
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #onStored: () => void;
  /** Groups whose last job was not accepted in time. */
  readonly #heldGroups = new Set<string>();
  #waiting: BufferedEntry[] = [];
  #waitingBytes = 0;
  /** Keys of the entries in `#waiting`. */
  readonly #waitingKeys = new Set<string>();
  readonly #waitingOrderKeys = new Set<string>();
  #timer: Timer | undefined;
  /** Lasts from the first entry that is stored or refused until none is left to send. */
  readonly #outage: Outage;
  /** The reason why the last job could not be sent. */
  #why: LtsError | undefined;
  /** Entries sent since the FailStore was last drained. */
  #sent = 0;

  constructor(store: FailStore, log: Logger, clock: Clock, onStored: () => void) {
    this.store = store;
    this.#log = log;
    this.#clock = clock;
    this.#onStored = onStored;
    this.#outage = new Outage(log, clock);
  }

  /** Whether a job must queue here instead of being sent. */
  holds(nodeGroup: string, taskId: string, orderKey?: string): boolean {
    if (this.#heldGroups.has(nodeGroup)) return true;
    const { entries, dead } = this.store.counts;
    if (entries === dead && this.#waiting.length === 0) return false;
    if (orderKey !== undefined && (this.#waitingOrderKeys.has(orderKey) || this.store.hasOrderKey(orderKey)))
      return true;
    return this.#holdsKey(keyOf(nodeGroup, taskId));
  }

  /** Stores a job and answers STORED_LOCALLY, or refuses it if there is no room. */
  add(job: PendingJob): void {
    if (job.orderKey !== undefined) this.#waitingOrderKeys.add(job.orderKey);
    this.#enqueue(submitEntry(job), (error) =>
      job.sink.settle(job.index, error === undefined ? stored(job) : rejected(job, error)),
    );
  }

  /**
   * Stores a job that still waits for a tracker, so that a later job of its order key can be stored behind it. It is
   * answered only if there is no room.
   */
  addCopy(job: PendingJob): void {
    job.mayBeStored = true;
    this.#enqueue(submitEntry(job), (error) => error && job.sink.settle(job.index, rejected(job, error)));
  }

  /** Stores a job that no tracker accepted in time. Further jobs of its group come straight here until one is accepted. */
  addUnsent(job: PendingJob, why?: LtsError): void {
    this.#why = why;
    if (job.needsUpdate !== true) this.#heldGroups.add(job.nodeGroup);
    this.add(job);
  }

  /** Stores a cancel if its job, or an earlier call for it, is still here. Otherwise returns undefined. */
  addCancel(given: CancelJobRequest): Promise<void> | undefined {
    const { node_group: group = '', task_id: taskId = '' } = given;
    const isByTask = !given.instance_id && !given.request_id;
    const job = isByTask ? undefined : this.#jobOfCancel(given);
    const taskKeys = isByTask ? [taskId, ...hashedTaskIds(taskId)].map((each) => keyOf(group, each)) : [];
    const key = job?.key ?? taskKeys.find((each) => this.#holdsKey(each));
    if (key === undefined || splitKey(key).nodeGroup !== group || !this.#holdsKey(key)) return undefined;
    // The job may be the resend of a run with another id.
    const request = job ? { ...given, instance_id: job.id, request_id: fieldsOf(job.body).request_id ?? '' } : given;
    return new Promise((resolve, reject) => {
      this.#enqueue(cancelEntry(request, key, this.#clock.now()), (error) =>
        error === undefined ? resolve() : reject(error),
      );
    });
  }

  /** Returns the group of a job that waits here. */
  groupOf(id: string): string | undefined {
    const entry = this.store.get(id);
    return entry?.dead === false ? splitKey(entry.key).nodeGroup : undefined;
  }

  /** Stops holding a group, because the scheduler answers for it again. */
  release(nodeGroup: string): void {
    this.#heldGroups.delete(nodeGroup);
  }

  /** Stops holding all groups, because nothing is left to send. */
  releaseAll(): void {
    this.#heldGroups.clear();
  }

  /** Removes entries that a tracker has accepted. */
  removeSent(ids: string[]): void {
    this.store.remove(ids);
    this.#sent += ids.length;
  }

  /** Logs the end of an outage if nothing is left to send. Call this after a tracker has answered. */
  logIfDrained(): void {
    if (!this.#outage.isOngoing && this.#sent === 0) return;
    const { entries, dead } = this.store.counts;
    if (entries > dead || this.#waiting.length > 0) return;
    this.#log.info('failstore.drained', { dead, sent: this.#sent, ...this.#outage.end() });
    this.#sent = 0;
    this.#why = undefined;
  }

  /** Stores the buffered entries now. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const batch = this.#waiting;
    this.#waiting = [];
    this.#waitingKeys.clear();
    this.#waitingOrderKeys.clear();
    this.#waitingBytes = 0;
    if (batch.length === 0) return;
    if (!this.#put(batch)) for (const one of batch) this.#put([one], true);
    this.#onStored();
  }

  #holdsKey(key: string): boolean {
    return this.#waitingKeys.has(key) || this.store.hasKey(key);
  }

  /** Returns the job that a cancel names. Of several with one request id, only the oldest can run. */
  #jobOfCancel({ instance_id: id = '', request_id: given, node_group }: CancelJobRequest): NewEntry | undefined {
    const buffered = this.#waiting.map(({ entry }) => entry);
    const byId = buffered.find((entry) => entry.id === id) ?? this.store.get(id);
    const request_id = given || (byId && fieldsOf(byId.body).request_id);
    if (!request_id) return byId;
    const isMeant = ({ kind, key, body }: NewEntry): boolean =>
      kind === 'SUBMIT' && splitKey(key).nodeGroup === node_group && fieldsOf(body).request_id === request_id;
    return this.store.findContaining(encodeJob({ request_id }), isMeant) ?? buffered.find(isMeant);
  }

  #enqueue(entry: NewEntry, done: BufferedEntry['done']): void {
    this.#waiting.push({ entry, done });
    this.#waitingKeys.add(entry.key);
    this.#waitingBytes += entry.body.length;
    if (this.#waiting.length >= maxBatchEntries || this.#waitingBytes >= maxBatchBytes) this.flush();
    else this.#timer ??= this.#clock.after(batchWindowMs, () => this.flush());
  }

  /**
   * Stores a batch in one transaction. Returns false if it did not fit and can be split. A single entry gets the error.
   */
  #put(batch: readonly BufferedEntry[], last = batch.length === 1): boolean {
    try {
      this.store.put(batch.map(({ entry }) => entry));
    } catch (error) {
      if (!last) return false;
      const known = toLtsError(error);
      this.#outage.count('refused', batch.length);
      if (known.reason === 'FAIL_STORE_FULL') this.#outage.warn('failstore.full', { why: known.message });
      else this.#log.error('failstore.failed', { error });
      for (const { done } of batch)
        done(
          known.reason === 'INTERNAL'
            ? new LtsError('STORE_FAILED', 'the FailStore failed; see the log', { cause: error, mayBeStored: true })
            : known,
        );
      return true;
    }
    this.#outage.count('stored', batch.length);
    this.#outage.warn('failstore.stored', { count: batch.length, ...causeFields(this.#why) });
    for (const { done } of batch) done(undefined);
    return true;
  }
}

/** Describes why jobs are stored. A tracker holds submits while its store is away, which looks the same as a slow one. */
function causeFields(error: LtsError | undefined): LogFields {
  if (error === undefined)
    return { why: 'no JobTracker accepted a job before the deadline of its caller, or earlier jobs wait here' };
  const { reason, message } = error;
  const advice = 'the JobTracker may be waiting for its store; lts cluster shows the state of both';
  return { reason, why: message, ...(reason === 'DEADLINE_PASSED' && { advice }) };
}

function stored(job: PendingJob): SubmitResult__Output {
  return localResult({
    instance_id: job.instanceId,
    outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY',
    message:
      'no JobTracker accepted the job in time: the gateway, or a JobClient with a dataDir, keeps it on its disk and sends it later with the same id',
  });
}

/** Creates a result that comes from no tracker. It has all fields, like a tracker's result. */
export function localResult(result: Partial<SubmitResult__Output>): SubmitResult__Output {
  return Object.assign(newSubmitResult(), result);
}
