import { LtsError } from '../../../shared/errors/lts-error.ts';
import { newId } from '../../../shared/ids.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Timer } from '../../../shared/time/clock.ts';
import { outsideCaller } from './outside-caller.ts';
import { Postponements } from './postponements.ts';
import { namesOf, type OutboxCounts, type RelayTable, type SkippedRows, type WaitingRow } from './relay-table.ts';
import { type Answer, type SendDeps, sendRows, type SentPage } from './send-rows.ts';
import type { FlushResult, RelayOptions } from './types.ts';

/*
 * The relay of a transactional outbox. A pass reads the waiting rows page by page, submits them, and deletes those that a
 * tracker has taken. A row that is refused permanently gets an `error`, and holds up nothing. After any other answer,
 * the row stays and is passed over for a back-off, with its group or its key (postponements.ts).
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
const proveEveryMs = 10_000;
/** A refused row may have names of any length. */
const maxLoggedLength = 700;

const cut = (text: string): string => text.slice(0, maxLoggedLength);

export class OutboxRelay {
  readonly #deps: RelayDeps;
  readonly #table: RelayTable;
  readonly #options: RelayCallbacks;
  readonly #onClosed: () => void;
  readonly #holder = newId();
  readonly #closing = new AbortController();
  readonly #postponements: Postponements;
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
  #provenAt = -Infinity;
  #closed: Promise<void> | undefined;

  constructor(deps: RelayDeps, table: RelayTable, options: RelayCallbacks, onClosed: () => void) {
    this.#deps = deps;
    this.#table = table;
    this.#options = options;
    this.#onClosed = onClosed;
    this.#postponements = new Postponements(deps.clock);
    this.#timer = this.#pollAfter(0);
  }

  flush(): Promise<FlushResult> {
    return (this.#nextFlush ??= this.#enqueue(async () => {
      this.#nextFlush = undefined;
      this.#closing.signal.throwIfAborted();
      await this.#proveTable();
      const result = await this.#pass(true, () => true);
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
      await this.#proveTable();
      await this.#reportOldRows();
      if (this.#wantsCounts) this.#counts = await this.#table.counts();
      this.#wantsCounts = false;
      if (this.#lease === 'foreign') this.#lease = 'none';
      const { submitted, duplicates, postponed } = await this.#pass(false, () => this.#takeLease());
      // Another replica may reach the trackers, or have a valid token.
      if (postponed.length > 0 && submitted + duplicates === 0) await this.#release();
      this.#failures = 0;
      delayMs = this.#isHeldUp ? slowPollMs : pollMs;
    } catch (error) {
      this.#deps.log.error('outbox.failed', { error });
      this.#provenAt = -Infinity;
      // Each retry would renew the lease, and keep out replicas whose queries work. The error is already logged.
      await this.#release().catch(() => undefined);
      delayMs = backoffMs(++this.#failures, pollMs, maxBackoffMs);
    }
    if (!this.#closing.signal.aborted) this.#timer = this.#pollAfter(delayMs);
  }

  get #isHeldUp(): boolean {
    return this.#lease === 'foreign' || !this.#postponements.isEmpty;
  }

  async #proveTable(): Promise<void> {
    const now = this.#deps.clock.monotonic();
    if (now - this.#provenAt < proveEveryMs) return;
    await this.#table.requireLive();
    this.#provenAt = now;
  }

  /** Relays the rows up to the last one that waits now, so that a pass ends however many arrive. */
  async #pass(triesAll: boolean, mayWork: () => boolean | Promise<boolean>): Promise<FlushResult> {
    const result: FlushResult = { submitted: 0, duplicates: 0, refused: 0, postponed: [] };
    const { signal } = this.#closing;
    this.#postponements.beginTries(triesAll);
    const { lastSeq, ageMs } = await this.#table.peek(this.#postponements.skipped());
    this.#warnIfOld(ageMs);
    let first: WaitingRow | undefined;
    while (lastSeq > 0 && !signal.aborted && (await mayWork())) {
      const skipped = this.#postponements.skipped();
      const rows = await this.#table.page(skipped, lastSeq);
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
      const { answers, slowGroups } = await this.#send(rows, skipped);
      await this.#settle(answers, result);
      if (slowGroups.length > 0) await this.#relayOthers(slowGroups, result);
    }
    this.#postponements.endTries();
    return result;
  }

  /** Relays one page of the other groups. The rows of one key go one by one, and thousands of them take many seconds. */
  async #relayOthers(slowGroups: readonly string[], result: FlushResult): Promise<void> {
    const { groups, seqs } = this.#postponements.skipped();
    const skipped = { groups: [...groups, ...slowGroups], seqs };
    const { lastSeq } = await this.#table.peek(skipped);
    const rows = lastSeq > 0 ? await this.#table.page(skipped, lastSeq) : [];
    const { answers } = await this.#send(rows, skipped);
    await this.#settle(answers, result);
  }

  #send(page: readonly WaitingRow[], skipped: SkippedRows): Promise<SentPage> {
    this.#postponements.forgetRead(page, skipped);
    return sendRows(this.#deps, page, this.#postponements, this.#closing.signal);
  }

  async #settle(answers: readonly Answer[], result: FlushResult): Promise<void> {
    const { log } = this.#deps;
    const taken: WaitingRow[] = [];
    for (const answer of answers) {
      const names = namesOf(answer.row);
      const fields = { instanceId: cut(names.instance_id), group: names.node_group, taskId: cut(names.task_id) };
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
        const { error: why, tries } = answer;
        if (!result.postponed.includes(names.node_group)) result.postponed.push(names.node_group);
        if (tries !== undefined) log.warn('outbox.postponed', { group: names.node_group, why, tries });
      } else if (await this.#table.refuse(answer.row, answer.error)) {
        result.refused++;
        log.error('outbox.refused', { ...fields, seq: String(answer.row.seq), why: cut(answer.error) });
        void this.#report(this.#options.onRefused, { ...names, error: answer.error });
      }
    }
    await this.#table.remove(taken);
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
