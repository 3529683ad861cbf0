import type { JWK } from 'jose';
import { blankRecord, CallCounts, type CallRecord, endedWith, recordOf } from '../../../shared/access/call-records.js';
import { rpcAt } from '../../../shared/access/rpc-table.js';
import type { SubmittedSchedule } from '../../../shared/access/schedule-submits.js';
import type { TokenChecks } from '../../../shared/access/tokens/token-checks.js';
import { type LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import type { AuditEntry } from '../../../shared/grpc/generated/lts/v1/AuditEntry.js';
import type { CallEnd, IncomingCall } from '../../../shared/grpc/handlers.js';
import { LogThrottle } from '../../../shared/log/log-throttle.js';
import type { Logger } from '../../../shared/log/logger.js';
import type { Timer } from '../../../shared/time/clock.js';
import { withDeadline } from '../../../shared/time/deadline.js';
import { every } from '../../../shared/time/every.js';
import { type CallParts, callOwner } from '../discover/call-owner.js';

const roundMs = 15_000;
const callWithinMs = 5_000;
/** The same while the gateway leaves. */
const lastCallWithinMs = 500;
/** For the last round, with one that may still run. */
const leaveWithinMs = 1_000;
/** Entries that wait for a tracker. Later ones are dropped. */
const mostWaiting = 10_000;
const mostAtOnce = 1_000;

/**
 * What a gateway shares with the trackers about access. It asks which tokens are revoked, and which key signs those of
 * people who log in. It tells what its callers did that no tracker has seen.
 */
export class AccessSync {
  readonly #parts: CallParts;
  readonly #log: Logger;
  readonly #tokens: TokenChecks | undefined;
  readonly #counts = new CallCounts();
  readonly #throttle: LogThrottle;
  readonly #timer: Timer;
  #callWithinMs = callWithinMs;
  #waiting: AuditEntry[] = [];
  #last: Promise<void> = Promise.resolve();

  /** @param tokens undefined if the gateway asks for no tokens */
  constructor(parts: CallParts, tokens: TokenChecks | undefined, log: Logger) {
    this.#parts = parts;
    this.#tokens = tokens;
    this.#log = log;
    this.#throttle = new LogThrottle(parts.clock);
    this.#timer = every(parts.clock, roundMs, () => void this.#round(parts.clock.now()));
    void this.#round(0);
  }

  /** Hears of each call before it is handled. Trackers record the calls that reach them. */
  readonly observe = (call: IncomingCall): Promise<CallEnd> | undefined => {
    const { clock } = this.#parts;
    const { effect, route } = rpcAt(call.getPath()) ?? {};
    if (effect === 'access' || effect === 'login')
      return Promise.resolve((error) => (error === undefined ? this.#round(clock.now()) : Promise.resolve()));
    const record = route === 'gateway' ? recordOf(call, clock.now()) : undefined;
    return record && Promise.resolve(async (error) => this.#send(endedWith(record, error, clock.now())));
  };

  /** Counts the jobs of a call. */
  readonly count = (call: IncomingCall, request: unknown): void =>
    this.#counts.noteHandled(call, request, this.#parts.clock.now());

  /** Records or counts a call that its caller may not make. */
  readonly refused = (call: IncomingCall, error: LtsError, jobs?: number): void => {
    const record = this.#counts.noteRefused(call, error, this.#parts.clock.now(), jobs);
    if (record !== undefined) this.#send(record);
  };

  /** Records who made schedules. */
  readonly noteSchedules = (made: readonly SubmittedSchedule[]): void => {
    const at = this.#parts.clock.now();
    for (const { taskId: target, value: newValue, ...origin } of made)
      this.#send({ ...blankRecord, ...origin, target, newValue, at, method: 'SubmitJob' });
  };

  /** Tells the rest, as far as a tracker answers soon. */
  async close(): Promise<void> {
    this.#timer.cancel();
    this.#callWithinMs = lastCallWithinMs;
    const last = this.#round(Number.POSITIVE_INFINITY);
    await withDeadline(last, leaveWithinMs, 'telling the trackers', this.#parts.clock).catch(() => undefined);
  }

  /** Sends a record soon. While earlier ones wait for a tracker, it goes with them. */
  #send(record: CallRecord): void {
    if (this.#waiting.length >= mostWaiting) return;
    if (this.#waiting.push(toEntry(record)) === 1) void this.#round(this.#parts.clock.now());
  }

  /** One round at a time, with the counts of the minutes that are over by `until`. */
  #round(until: number): Promise<void> {
    this.#last = this.#last.then(async () => {
      const counts = this.#counts.take(until).map(toEntry);
      this.#waiting = [...this.#waiting, ...counts].slice(0, mostWaiting);
      try {
        await this.#record();
        await this.#readTokens();
      } catch (error) {
        const { reason, message } = toLtsError(error);
        if (this.#throttle.shouldLog(reason)) this.#log.warn('access.not_synced', { reason, why: message });
      }
    });
    return this.#last;
  }

  async #record(): Promise<void> {
    while (this.#waiting.length > 0) {
      const entries = this.#waiting.slice(0, mostAtOnce);
      await callOwner(this.#parts, 'AdminService/RecordAudit', { entries }, this.#callWithinMs);
      this.#waiting = this.#waiting.slice(entries.length);
    }
  }

  async #readTokens(): Promise<void> {
    if (this.#tokens === undefined) return;
    const { revoked, login_keys: keys } = await callOwner(
      this.#parts,
      'AdminService/ListRevokedTokens',
      {},
      this.#callWithinMs,
    );
    this.#tokens.revocations.set(
      revoked.map(({ name, token_id: tokenId, revoked_at: revokedAt }) => ({ name, tokenId, revokedAt })),
    );
    // A tracker without an access folder has none.
    if (keys.length > 0) this.#tokens.learnKeys(keys.map((key) => JSON.parse(key) as JWK));
  }
}

function toEntry({ via: _via, nodeGroup, newValue, ...record }: CallRecord): AuditEntry {
  return { ...record, node_group: nodeGroup, new_value: newValue };
}
