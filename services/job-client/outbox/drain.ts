import { status } from '@grpc/grpc-js';
import { messageOf, toLtsError } from '../../../shared/errors/lts-error.js';
import { reasons } from '../../../shared/errors/reasons.js';
import type { EntryTry, StoredEntry } from '../../../shared/failstore/entry.js';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import type { Logger } from '../../../shared/log/logger.js';
import { backoffMs } from '../../../shared/time/backoff.js';
import type { Clock, Timer } from '../../../shared/time/clock.js';
import type { CallParts } from '../discover/call-owner.js';
import { isPassing } from '../discover/owner-search.js';
import type { PendingJob } from '../submit/pending-job.js';
import { sendBatch } from '../submit/send-batch.js';
import { splitKey } from './entries.js';
import type { Outbox } from './outbox.js';
import { sendCancel } from './send-cancel.js';
import { PoisonSearch } from './poison-search.js';

const batchEntries = 500;
const batchBytes = 3 * 1024 * 1024;
const cancelsAtOnce = 16;
const firstPauseMs = 50;
/** Number of tries after which an entry that makes the scheduler fail is marked dead. */
const maxFaults = 10;
/** Interval between checks while there is nothing to send. New entries wake it earlier. */
const restMs = 30_000;

/** State of one pass over the entries. Held groups and keys, with all their later entries, wait for the next pass. */
interface Pass {
  heldGroups: Set<string>;
  heldKeys: Set<string>;
  sent: number;
}

/** Outcome of one try to send an entry. */
interface Fate {
  entry: StoredEntry;
  /** Kind of outcome. `unanswered` and `full` hold the group, `later` only the key. */
  was: 'taken' | 'unanswered' | 'full' | 'later' | 'refused';
  error: string;
}

/**
 * Empties the outbox in passes, in order of arrival. A pass tries the entries that existed at its start, so held
 * entries get their next try however many arrive meanwhile. A batch has each key once, so entries of a key keep their
 * order. Each entry has its own outcome: accepted → removed; refused permanently → dead; full backlog or no answer →
 * its group waits for the next pass. Passes without progress back off.
 */
export class Drain {
  readonly #parts: CallParts;
  readonly #outbox: Outbox;
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #poison = new PoisonSearch();
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #idlePasses = 0;
  /** Whether wake() has scheduled a pass. */
  #woken = false;
  #closed = false;

  constructor(parts: CallParts, outbox: Outbox, log: Logger, timeoutMs: number) {
    this.#parts = parts;
    this.#outbox = outbox;
    this.#log = log;
    this.#clock = parts.clock;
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
      const { entries, dead } = this.#outbox.store.counts;
      this.#idlePasses = sent > 0 || entries === dead ? 0 : this.#idlePasses + 1;
      delayMs = entries === dead ? restMs : sent > 0 ? 0 : backoffMs(this.#idlePasses, firstPauseMs, 10_000);
      if (entries === dead) {
        this.#outbox.releaseAll();
        this.#poison.clear();
      }
      if (entries === dead && sent > 0) this.#log.info('failstore.drained', { dead });
    } catch (error) {
      this.#log.error('failstore.failed', { error });
      delayMs = backoffMs(++this.#idlePasses, 1_000, 10_000);
    }
    this.#arm(delayMs);
  }

  async #pass(): Promise<number> {
    const pass: Pass = { heldGroups: new Set(), heldKeys: new Set(), sent: 0 };
    let after = 0;
    const { entries: all, dead } = this.#outbox.store.counts;
    for (let left = all - dead; left > 0 && !this.#closed;) {
      const entries = this.#outbox.store.pending(after, batchEntries, batchBytes);
      const last = entries.at(-1);
      if (last === undefined) break;
      after = last.seq;
      left -= entries.length;
      const batch = choose(entries, pass, this.#poison, this.#clock.monotonic());
      if (batch.length === 0) await this.#clock.sleep(0);
      else this.#settle(await this.#send(batch), pass);
    }
    return pass.sent;
  }

  #share(fates: readonly Fate[]): void {
    const groups = new Map<string, Fate[]>();
    for (const fate of fates) {
      const { nodeGroup } = splitKey(fate.entry.key);
      const of = groups.get(nodeGroup);
      if (of === undefined) groups.set(nodeGroup, [fate]);
      else of.push(fate);
    }
    for (const [group, of] of groups) {
      const ids = of.map(({ entry }) => entry.id);
      if (of.some(({ was }) => was !== 'unanswered')) this.#poison.answered(group, ids);
      else this.#poison.failed(group, ids, this.#clock.monotonic());
    }
  }

  async #send(batch: readonly StoredEntry[]): Promise<Fate[]> {
    const submits = batch.filter((entry) => entry.kind === 'SUBMIT');
    const cancels = batch.filter((entry) => entry.kind !== 'SUBMIT');
    const fates = submits.length === 0 ? [] : await this.#sendSubmits(submits);
    for (let at = 0; at < cancels.length; at += cancelsAtOnce) {
      fates.push(...(await Promise.all(cancels.slice(at, at + cancelsAtOnce).map((entry) => this.#sendCancel(entry)))));
    }
    return fates;
  }

  async #sendSubmits(entries: readonly StoredEntry[]): Promise<Fate[]> {
    const results: (SubmitResult__Output | undefined)[] = [];
    const sink = { settle: (index: number, result: SubmitResult__Output): void => void (results[index] = result) };
    const jobs = entries.map((entry, index): PendingJob => ({
      bytes: entry.body,
      ...splitKey(entry.key),
      instanceId: entry.id,
      sink,
      index,
      late: true,
    }));
    const { why } = await sendBatch(this.#parts, jobs, this.#timeoutMs);
    return entries.map((entry, index) => {
      const result = results[index];
      if (result === undefined) return { entry, was: 'unanswered', error: why.message };
      if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
        this.#log.info('failstore.duplicate', {
          instanceId: entry.id,
          key: entry.key.replace('\n', '/'),
          waiting: result.existing_instance_id,
        });
      if (result.outcome !== 'SUBMIT_OUTCOME_REJECTED') return { entry, was: 'taken', error: '' };
      const error = `${result.reason}: ${result.message}`;
      if (result.reason === 'OLDER_TRACKER') return { entry, was: 'later', error };
      return refusal(entry, result.code ?? status.INTERNAL, error);
    });
  }

  async #sendCancel(entry: StoredEntry): Promise<Fate> {
    try {
      await sendCancel(this.#parts, entry, this.#timeoutMs);
      return { entry, was: 'taken', error: '' };
    } catch (error) {
      const known = toLtsError(error);
      if (isPassing(known.reason)) return { entry, was: 'unanswered', error: known.message };
      return refusal(
        entry,
        reasons[known.reason].code,
        `${known.reason}: ${known.reason === 'INTERNAL' ? messageOf(known.cause) : known.message}`,
      );
    }
  }

  #settle(fates: readonly Fate[], pass: Pass): void {
    this.#share(fates);
    const taken: string[] = [];
    const tries: EntryTry[] = [];
    let unanswered = 0;
    for (const { entry, was, error } of fates) {
      const { nodeGroup } = splitKey(entry.key);
      if (was === 'unanswered' || was === 'full') pass.heldGroups.add(nodeGroup);
      if (was === 'later') pass.heldKeys.add(entry.key);
      if (was !== 'unanswered') this.#outbox.release(nodeGroup);
      if (was === 'taken') taken.push(entry.id);
      // While no tracker answers, it is enough to record that error on one entry.
      else if (was !== 'unanswered' || unanswered++ === 0) tries.push({ id: entry.id, error, dead: was === 'refused' });
      if (was === 'refused')
        this.#log.warn('failstore.dead', {
          entryId: entry.id,
          kind: entry.kind,
          key: entry.key.replace('\n', '/'),
          why: error,
        });
    }
    if (taken.length > 0) this.#outbox.store.remove(taken);
    if (tries.length > 0) this.#outbox.store.noteTries(tries);
    pass.sent += taken.length + tries.filter((one) => one.dead).length;
  }
}

/**
 * Selects the entries that may be sent now: those without an earlier entry of the same key, of groups that are not
 * held, up to each group's share.
 */
function choose(entries: readonly StoredEntry[], pass: Pass, poison: PoisonSearch, now: number): StoredEntry[] {
  const keys = new Set<string>();
  /** Number of selected entries and their limit, by group. */
  const taken = new Map<string, { count: number; room: number }>();
  const chosen = entries.filter((entry) => {
    const { nodeGroup } = splitKey(entry.key);
    if (pass.heldKeys.has(entry.key) || pass.heldGroups.has(nodeGroup)) return false;
    const group = taken.get(nodeGroup) ?? { count: 0, room: Infinity };
    taken.set(nodeGroup, group);
    const room = Math.min(group.room, poison.room(nodeGroup, entry.id, group.count, now));
    if (keys.has(entry.key) || room === 0) {
      pass.heldKeys.add(entry.key);
      return false;
    }
    keys.add(entry.key);
    group.count++;
    group.room = room - 1;
    return true;
  });
  for (const [group, { count }] of taken) if (count === 0) poison.resume(group);
  return chosen;
}

function refusal(entry: StoredEntry, code: number, error: string): Fate {
  const full = code === status.RESOURCE_EXHAUSTED;
  const fault = code === status.INTERNAL || code === status.UNKNOWN || code === status.DATA_LOSS;
  return { entry, was: full ? 'full' : fault && entry.tries + 1 < maxFaults ? 'later' : 'refused', error };
}
