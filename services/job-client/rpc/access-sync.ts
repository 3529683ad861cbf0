import type { JWK } from 'jose';
import {
  blankRecord,
  CallCounts,
  type CallRecord,
  withOutcome,
  recordOf,
} from '../../../shared/access/call-records.ts';
import { rpcAt } from '../../../shared/access/rpc-table.ts';
import type { SubmittedSchedule } from '../../../shared/access/schedule-submits.ts';
import type { TokenChecks } from '../../../shared/access/tokens/token-checks.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { AuditEntry } from '../../../shared/grpc/generated/lts/v1/AuditEntry.ts';
import type { Authorize, CallEnd, IncomingCall } from '../../../shared/grpc/handlers.ts';
import { LogThrottle } from '../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Subscription } from '../../../shared/registry/registry.ts';
import type { Timer } from '../../../shared/time/clock.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';
import { every } from '../../../shared/time/every.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { isWorkerCall } from './passed-metadata.ts';
import type { RevocationFile } from './revocation-file.ts';

const syncIntervalMs = 15_000;
const callTimeoutMs = 5_000;
/** Timeout of a call during shutdown. */
const lastCallTimeoutMs = 500;
/** Timeout of the last round, including one that may still be running. */
const leaveTimeoutMs = 1_000;
/** Maximum entries that wait for a tracker. Later ones are dropped. */
const maxWaitingEntries = 10_000;
const maxEntriesPerCall = 1_000;

/**
 * Syncs a gateway's access data with the trackers. It fetches the revoked tokens and the keys that sign login tokens,
 * and sends audit records of the calls that no tracker has seen.
 */
export class AccessSync {
  readonly #deps: CallDeps;
  readonly #log: Logger;
  readonly #tokens: TokenChecks | undefined;
  readonly #counts = new CallCounts();
  readonly #throttle: LogThrottle;
  readonly #timer: Timer;
  readonly #routes: Subscription;
  readonly #file: RevocationFile;
  #knowsRevoked: boolean;
  /** The reason why the last read of the revoked tokens has failed. */
  #readFailure: string | undefined;
  #retry: Promise<void> | undefined;
  #callTimeoutMs = callTimeoutMs;
  #waiting: AuditEntry[] = [];
  #last: Promise<void> = Promise.resolve();

  /** @param tokens undefined if the gateway asks for no tokens */
  constructor(deps: CallDeps, tokens: TokenChecks | undefined, file: RevocationFile, log: Logger) {
    this.#deps = deps;
    this.#tokens = tokens;
    this.#log = log;
    this.#throttle = new LogThrottle(deps.clock);
    this.#timer = every(deps.clock, syncIntervalMs, () => void this.#round(deps.clock.now()));
    this.#file = file;
    const revoked = file.read();
    tokens?.revocations.set(revoked ?? []);
    this.#knowsRevoked = revoked !== undefined;
    this.#routes = deps.router.onChange(() => {
      if (this.#readFailure !== undefined) void this.#sharedRound();
    });
    void this.#sharedRound();
  }

  /** Whether all tokens are refused, because no tracker has ever told which are revoked. */
  get refusesAll(): boolean {
    return !this.#knowsRevoked && this.#readFailure !== undefined;
  }

  /** Checks a token once the revoked ones are known: a stored job is sent later with the token of the gateway. */
  readonly authorize: Authorize = (call) => {
    if (this.#knowsRevoked) return this.#tokens?.authorize(call);
    return this.#sharedRound().then(() => {
      if (this.#knowsRevoked) return this.#tokens?.authorize(call);
      throw new LtsError('NO_TRACKER', `this gateway does not know yet which tokens are revoked: ${this.#readFailure}`);
    });
  };

  /** Observes each call before it is handled. Trackers record the calls that reach them. */
  readonly observe = (call: IncomingCall): Promise<CallEnd> | undefined => {
    const { clock } = this.#deps;
    const { effect, route } = rpcAt(call.getPath()) ?? {};
    if (effect === 'access' || effect === 'login')
      return Promise.resolve((error) => (error === undefined ? this.#round(clock.now()) : Promise.resolve()));
    const record = route === 'gateway' ? recordOf(call, clock.now()) : undefined;
    return record && Promise.resolve(async (error) => this.#send(withOutcome(record, error, clock.now())));
  };

  /** Counts the jobs of a call, unless the tracker sees its token and counts them. */
  readonly count = (call: IncomingCall, request: unknown): void => {
    if (!isWorkerCall(call)) this.#counts.recordHandled(call, request, this.#deps.clock.now());
  };

  /** Records or counts a call that was denied. */
  readonly refused = (call: IncomingCall, error: LtsError, jobs?: number): void => {
    const record = this.#counts.recordRefused(call, error, this.#deps.clock.now(), jobs);
    if (record !== undefined) this.#send(record);
  };

  /** Records the creation of schedules, with their callers. */
  readonly recordSchedules = (made: readonly SubmittedSchedule[]): void => {
    const at = this.#deps.clock.now();
    for (const { taskId: target, value: newValue, ...origin } of made)
      this.#send({ ...blankRecord, ...origin, target, newValue, at, method: 'SubmitJob' });
  };

  /** Sends the remaining records, if a tracker answers soon. */
  async close(): Promise<void> {
    this.#timer.cancel();
    this.#routes.close();
    this.#callTimeoutMs = lastCallTimeoutMs;
    const last = this.#round(Number.POSITIVE_INFINITY);
    await withDeadline(last, leaveTimeoutMs, 'telling the trackers', this.#deps.clock).catch(() => undefined);
  }

  /** Sends a record soon, together with earlier ones that still wait for a tracker. */
  #send(record: CallRecord): void {
    if (this.#waiting.length >= maxWaitingEntries) return;
    if (this.#waiting.push(toEntry(record)) === 1) void this.#round(this.#deps.clock.now());
  }

  #sharedRound(): Promise<void> {
    return (this.#retry ??= this.#round(0).finally(() => (this.#retry = undefined)));
  }

  /** Queues a sync round, with the counts of the minutes that have ended by `until`. Rounds do not overlap. */
  #round(until: number): Promise<void> {
    this.#last = this.#last.then(async () => {
      const counts = this.#counts.take(until).map(toEntry);
      this.#waiting = [...this.#waiting, ...counts].slice(0, maxWaitingEntries);
      try {
        // A full disk, here or at the tracker, stops only one of the two.
        for (const step of await Promise.allSettled([this.#readTokens(), this.#record()]))
          if (step.status === 'rejected') throw step.reason;
      } catch (error) {
        const { reason, message } = toLtsError(error);
        if (this.#throttle.shouldLog(reason)) this.#log.warn('access.not_synced', { reason, why: message });
      }
    });
    return this.#last;
  }

  async #record(): Promise<void> {
    while (this.#waiting.length > 0) {
      const entries = this.#waiting.slice(0, maxEntriesPerCall);
      await callOwner(this.#deps, 'AdminService/RecordAudit', { entries }, this.#callTimeoutMs);
      this.#waiting = this.#waiting.slice(entries.length);
    }
  }

  async #readTokens(): Promise<void> {
    if (this.#tokens === undefined) return;
    const { revoked, login_keys: keys } = await callOwner(
      this.#deps,
      'AdminService/ListRevokedTokens',
      {},
      this.#callTimeoutMs,
    ).catch((error: unknown) => {
      this.#readFailure = toLtsError(error).message;
      throw error;
    });
    const all = revoked.map(({ name, token_id: tokenId, revoked_at: revokedAt }) => ({ name, tokenId, revokedAt }));
    this.#tokens.revocations.set(all);
    this.#knowsRevoked = true;
    this.#readFailure = undefined;
    // A tracker without an access folder has no keys.
    if (keys.length > 0) this.#tokens.setSessionKeys(keys.map((key) => JSON.parse(key) as JWK));
    this.#file.write(all);
  }
}

function toEntry({ via: _via, nodeGroup, newValue, ...record }: CallRecord): AuditEntry {
  return { ...record, node_group: nodeGroup, new_value: newValue };
}
