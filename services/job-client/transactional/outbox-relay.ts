import { LtsError } from '../../../shared/errors/lts-error.js';
import { newId } from '../../../shared/ids.js';
import type { Logger } from '../../../shared/log/logger.js';
import { backoffMs } from '../../../shared/time/backoff.js';
import type { Timer } from '../../../shared/time/clock.js';
import { outsideCaller } from './outside-caller.js';
import { namesOf, type OutboxCounts, type RelayTable, type WaitingRow } from './relay-table.js';
import { type Answer, type SendDeps, sendRows } from './send-rows.js';
import type { FlushResult, RelayOptions } from './types.js';

/*
 * The relay of a transactional outbox. A pass reads the waiting rows page by page, submits them, and deletes those that a
 * tracker has taken. A row that is refused permanently gets an `error`, and holds up nothing. After any other answer,
 * the row stays and its group is passed over for a back-off.
 *
 * A row has a fixed id and fixed bytes, and a repeated submit gets the first answer. So a relay may be killed or paused
 * at any point, and several may work at once: each sends a row only after the answer for the one before it in its task
 * and key. The lease only saves work. It is taken when rows wait, so an idle relay writes nothing.
 */

export interface RelayDeps extends SendDeps {
  log: Logger;
}

export type RelayState = OutboxCounts & { isFailing: boolean };

export type RelayCallbacks = Pick<RelayOptions, 'onRefused' | 'onDuplicate'>;

const pollMs = 200;
/** Interval of polls while another relay has the lease, or while each poll must skip the rows of a postponed group. */
const slowPollMs = 1_000;
const maxBackoffMs = 10_000;
const oldAfterMs = 300_000;
const warnEveryMs = 60_000;

export class OutboxRelay {
  readonly #deps: RelayDeps;
  readonly #table: RelayTable;
  readonly #options: RelayCallbacks;
  readonly #onClosed: () => void;
  readonly #holder = newId();
  readonly #closing = new AbortController();
  /** Postponed groups, with the monotonic time of their next try. */
  readonly #backoffs = new Map<string, { tries: number; until: number }>();
  /** Resolves after the last queued pass. Passes run one at a time. */
  #idle: Promise<unknown> = Promise.resolve();
  /** The flush that has not begun, which all callers until then share. */
  #nextFlush: Promise<FlushResult> | undefined;
  #timer: Timer;
  #lease: 'none' | 'own' | 'foreign' = 'none';
  #failures = 0;
  #counts = { waiting: 0, refused: 0, oldestAgeMs: 0 };
  #wantsCounts = false;
  #warnedAt = -Infinity;
  #oldRowsReadAt = -Infinity;
  #closed: Promise<void> | undefined;

  constructor(deps: RelayDeps, table: RelayTable, options: RelayCallbacks, onClosed: () => void) {
    this.#deps = deps;
    this.#table = table;
    this.#options = options;
    this.#onClosed = onClosed;
    this.#timer = this.#pollAfter(0);
  }

  flush(): Promise<FlushResult> {
    return (this.#nextFlush ??= this.#enqueue(async () => {
      this.#nextFlush = undefined;
      this.#closing.signal.throwIfAborted();
      const result = await this.#pass([], () => true);
      this.#closing.signal.throwIfAborted();
      return result;
    }));
  }

  /** Returns the counts from after the last call. So a relay whose metrics nobody reads counts nothing. */
  state(): RelayState {
    this.#wantsCounts = true;
    return { ...this.#counts, isFailing: this.#failures > 0 };
  }

  close(): Promise<void> {
    this.#closing.abort(new LtsError('CANCELLED', 'the relay is closed; its rows stay in the outbox'));
    this.#timer.cancel();
    return (this.#closed ??= this.#enqueue(() => this.#release())
      .catch((error: unknown) => this.#deps.log.error('outbox.failed', { error }))
      .finally(this.#onClosed));
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#idle.then(work);
    this.#idle = done.catch(() => undefined);
    return done;
  }

  #pollAfter(delayMs: number): Timer {
    return this.#deps.clock.after(delayMs, () => void this.#enqueue(() => this.#poll()));
  }

  async #poll(): Promise<void> {
    if (this.#closing.signal.aborted) return;
    let delayMs: number;
    try {
      await this.#reportOldRows();
      if (this.#wantsCounts) this.#counts = await this.#table.counts();
      this.#wantsCounts = false;
      const now = this.#deps.clock.monotonic();
      const skipped = [...this.#backoffs].filter(([, { until }]) => until > now).map(([group]) => group);
      if (this.#lease === 'foreign') this.#lease = 'none';
      const { submitted, duplicates, postponed } = await this.#pass(skipped, () => this.#takeLease());
      // Another replica may reach the trackers, or have a valid token.
      if (postponed.length > 0 && submitted + duplicates === 0) await this.#release();
      this.#failures = 0;
      delayMs = this.#isHeldUp ? slowPollMs : pollMs;
    } catch (error) {
      this.#deps.log.error('outbox.failed', { error });
      // Each retry would renew the lease, and keep out replicas whose queries work. The error is already logged.
      await this.#release().catch(() => undefined);
      delayMs = backoffMs(++this.#failures, pollMs, maxBackoffMs);
    }
    if (!this.#closing.signal.aborted) this.#timer = this.#pollAfter(delayMs);
  }

  get #isHeldUp(): boolean {
    return this.#lease === 'foreign' || this.#backoffs.size > 0;
  }

  /** Relays the rows up to the last one that waits now, so that a pass ends however many arrive. */
  async #pass(skipped: readonly string[], mayWork: () => boolean | Promise<boolean>): Promise<FlushResult> {
    const result: FlushResult = { submitted: 0, duplicates: 0, refused: 0, postponed: [] };
    const { signal } = this.#closing;
    const { lastSeq, ageMs } = await this.#table.peek(skipped);
    this.#warnIfOld(ageMs);
    let first: WaitingRow | undefined;
    while (lastSeq > 0 && !signal.aborted && (await mayWork())) {
      const rows = await this.#table.page([...skipped, ...result.postponed], lastSeq);
      if (rows[0] === undefined) break;
      if (rows[0].seq === first?.seq) {
        // A refused row may have been resent at once.
        if (result.refused > 0) break;
        throw new LtsError(
          'CONFIG_INVALID',
          'a deleted row of lts_submit is still there; end the transaction that locks it, or let query commit its writes',
        );
      }
      [first] = rows;
      const { answers, slowGroups } = await sendRows(this.#deps, rows, signal);
      await this.#settle(answers, result);
      if (slowGroups.length > 0) await this.#relayOthers([...skipped, ...result.postponed, ...slowGroups], result);
    }
    for (const group of this.#backoffs.keys())
      if (!skipped.includes(group) && !result.postponed.includes(group)) this.#backoffs.delete(group);
    return result;
  }

  /** Relays one page of the other groups. The rows of one key go one by one, and thousands of them take many seconds. */
  async #relayOthers(skipped: readonly string[], result: FlushResult): Promise<void> {
    const { lastSeq } = await this.#table.peek(skipped);
    const rows = lastSeq > 0 ? await this.#table.page(skipped, lastSeq) : [];
    const { answers } = await sendRows(this.#deps, rows, this.#closing.signal);
    await this.#settle(answers, result);
  }

  async #settle(answers: readonly Answer[], result: FlushResult): Promise<void> {
    const { log } = this.#deps;
    const taken: WaitingRow[] = [];
    for (const answer of answers) {
      const names = namesOf(answer.row);
      const fields = { instanceId: names.instance_id, group: names.node_group, taskId: names.task_id };
      if (answer.kind === 'accepted') {
        result.submitted++;
        taken.push(answer.row);
      } else if (answer.kind === 'duplicate') {
        result.duplicates++;
        taken.push(answer.row);
        // Before the delete, so that a kill cannot lose the report.
        log.warn('outbox.duplicate', { ...fields, waiting: answer.existingId });
        void this.#report(this.#options.onDuplicate, { ...names, existing_instance_id: answer.existingId });
      } else if (answer.kind === 'postponed') {
        this.#postpone(names.node_group, answer.error, result);
      } else if (await this.#table.refuse(answer.row, answer.error)) {
        result.refused++;
        log.error('outbox.refused', { ...fields, seq: String(answer.row.seq), why: answer.error });
        void this.#report(this.#options.onRefused, { ...names, error: answer.error });
      }
    }
    await this.#table.remove(taken);
  }

  #postpone(group: string, why: string, { postponed }: FlushResult): void {
    if (postponed.includes(group)) return;
    postponed.push(group);
    const tries = (this.#backoffs.get(group)?.tries ?? 0) + 1;
    const delayMs = backoffMs(tries, slowPollMs / 2, maxBackoffMs);
    this.#backoffs.set(group, { tries, until: this.#deps.clock.monotonic() + delayMs });
    this.#deps.log.warn('outbox.postponed', { group, why, tries });
  }

  /** Calls the application. No pass waits for that, because the callback may itself wait for a flush. */
  async #report<Row>(callback: ((row: Row) => unknown) | undefined, row: Row): Promise<void> {
    try {
      if (callback) await outsideCaller(() => callback(row));
    } catch (error) {
      this.#deps.log.error('outbox.failed', { error });
    }
  }

  async #reportOldRows(): Promise<void> {
    const now = this.#deps.clock.monotonic();
    if (now - this.#oldRowsReadAt < warnEveryMs) return;
    this.#oldRowsReadAt = now;
    const count = await this.#table.countOldRows();
    if (count > 0) this.#deps.log.error('outbox.unmoved', { count });
  }

  #warnIfOld(ageMs: number): void {
    const now = this.#deps.clock.monotonic();
    if (ageMs < oldAfterMs || now - this.#warnedAt < warnEveryMs) return;
    this.#warnedAt = now;
    this.#deps.log.warn('outbox.old', { ageMs });
  }

  async #takeLease(): Promise<boolean> {
    this.#lease = (await this.#table.lease(this.#holder)) ? 'own' : 'foreign';
    return this.#lease === 'own';
  }

  async #release(): Promise<void> {
    if (this.#lease !== 'own') return;
    await this.#table.release(this.#holder);
    this.#lease = 'none';
  }
}
