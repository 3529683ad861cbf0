import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import type { LogFields, Logger } from '../../../shared/log/logger.ts';
import { Outage } from '../../../shared/log/outage.ts';
import type { Subscription } from '../../../shared/registry/registry.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { WorkCall } from './work-call.ts';
import { type SessionHost, WorkSession } from './work-session.ts';

/** Refusals of a tracker while the group moves. */
const groupMovingReasons: ReadonlySet<Reason> = new Set(['NOT_OWNER', 'LOADING']);
/** First pauses before another try. */
const movingPauseMs = 25;
const brokenPauseMs = 200;
/** Time for which a retired session may stay open for acks, in milliseconds. */
const retiredTimeoutMs = 10_000;
/** Maximum tries of other owners in a row without a pause. */
const maxQuickTries = 3;
/** Number of refusals in a row that name no other owner, after which the worker asks another tracker for the map. */
const triesPerMap = 8;
const maxFormerOwners = 4;
/** Interval between log messages about an owner that stays unreachable. */
const logIntervalMs = 30_000;

/** The owners of groups. ClusterWatcher implements it. */
export interface OwnerMap {
  /** Whether the owner is a gateway that relays. */
  readonly relays?: boolean;
  /** Whether a tracker answers. If none does, the map logs that itself. */
  readonly connected?: boolean;
  ownerOf(nodeGroup: string): string | undefined;
  recordOwner(nodeGroup: string, address: string): void;
  forgetOwner(address: string): void;
  recordUnreachable(address: string): void;
  onChange(listener: () => void): Subscription;
  onLoneTrackerDown?(listener: () => void): void;
  close(): void;
}

export interface OwnerLinkDeps {
  nodeGroup: string;
  /** The configured addresses of trackers. */
  trackers: readonly string[];
  owners: OwnerMap;
  open: (address: string) => WorkCall;
  clock: Clock;
  log: Logger;
}

/**
 * Keeps one session to the owner of the group and follows it when it moves. A group lies in one partition, which has one
 * owner, so there are two sessions only while it moves: the new one, and the old one, retired, until the new one is owned.
 * A lost session is opened again after a pause that grows to 2 s, from 200 ms, or from 25 ms while the group moves: then
 * its next owner is about to have it.
 */
export class OwnerLink {
  readonly #deps: OwnerLinkDeps;
  readonly #host: SessionHost;
  readonly #subscription: Subscription;
  #current: WorkSession | undefined;
  readonly #retired = new Map<WorkSession, Timer>();
  /** The pause before the next try. */
  #pause: { address: string; timer: Timer } | undefined;
  #tries = 0;
  /** Monotonic time since which no session was accepted, or at which that was last logged. */
  #lostAt: number | undefined;
  readonly #outage: Outage;
  /** The last trackers that gave up the group. They may have stopped, while an outdated map still names them. */
  #formerOwners: string[] = [];
  /** Whether this object caused the current change of routes. */
  #isRecordingOwner = false;
  #stopped = false;

  constructor(host: SessionHost, deps: OwnerLinkDeps) {
    this.#host = host;
    this.#deps = deps;
    this.#outage = new Outage(deps.log, deps.clock);
    this.#subscription = deps.owners.onChange(() => this.#routesChanged());
  }

  get sessions(): WorkSession[] {
    return this.#current === undefined ? [...this.#retired.keys()] : [this.#current, ...this.#retired.keys()];
  }

  /** A session through which results can be delivered. */
  get owned(): WorkSession | undefined {
    return this.sessions.find((session) => session.owned && !session.closed);
  }

  /** Opens a session to the owner when there is none, or when it has moved. */
  follow(): void {
    const { owners, nodeGroup, clock, log } = this.#deps;
    const address = owners.ownerOf(nodeGroup);
    if (this.#stopped || address === undefined || this.#current?.address === address) return;
    // Trackers that name each other as the owner must not cause a busy loop.
    if (this.#pause !== undefined && (this.#pause.address === address || this.#tries > maxQuickTries)) return;
    // When this session closes, the worker checks again. A tracker that shuts down closes it itself. One that was left
    // because of an outdated map does not, and its frames were dropped since, so it must ask again.
    const former = [...this.#retired.keys()].find((session) => session.address === address);
    if (former !== undefined) return former.drained ? undefined : this.#endRetired(former);
    if (this.#current !== undefined) this.retire(this.#current);
    this.#pause?.timer.cancel();
    this.#pause = undefined;
    try {
      this.#current = new WorkSession(address, this.#deps.open, this.#host, clock, owners.relays === true);
    } catch (error) {
      log.error('stream.lost', { stream: 'Work', address, error });
      this.#pauseBefore(address, brokenPauseMs);
    }
  }

  /** Handles the notice that a tracker is shutting down, which may name the next owner. */
  drained(session: WorkSession, owner: string): void {
    session.drained = true;
    this.retire(session);
    if (owner !== '') this.#recordOwner(owner);
    this.follow();
  }

  /**
   * Ends the use of a session: it gets no more tasks and grants, and closes when its successor is owned, or after 10 s.
   */
  retire(session: WorkSession): void {
    if (session.retired || session.closed) return;
    session.retire();
    this.#recordFormerOwner(session.address);
    if (this.#current === session) this.#current = undefined;
    const timer = this.#deps.clock.after(retiredTimeoutMs, () => this.#endRetired(session), { unref: true });
    this.#retired.set(session, timer);
  }

  /** Ends the outage, because a tracker has accepted a session. Returns its duration and count for the log. */
  welcomed(): LogFields {
    return this.#outage.end();
  }

  /** Closes the retired sessions, because the new tracker has this worker's inventory. */
  established(): void {
    this.#lostAt = undefined;
    this.#tries = 0;
    for (const session of this.#retired.keys()) this.#endRetired(session);
  }

  /** Handles a session that has closed. */
  closed(session: WorkSession, error: LtsError): void {
    const { owners, log, clock } = this.#deps;
    const { address, owned, retired, drained } = session;
    this.#retired.get(session)?.cancel();
    this.#retired.delete(session);
    if (this.#current === session) this.#current = undefined;
    if (this.#stopped) return;
    const advice = owned || groupMovingReasons.has(error.reason) ? {} : this.#adviceFor(address);
    const fields = { stream: 'Work', address, retired, reason: error.reason, why: error.message, ...advice };
    const now = clock.monotonic();
    const isMove = groupMovingReasons.has(error.reason) || error.reason === 'DRAINING';
    if (isMove && owned && !retired) this.#recordFormerOwner(address);
    if (!retired) this.#outage.count('failures');
    const hasLeft = !owned && error.reason === 'NO_TRACKER' && this.#formerOwners.includes(address);
    if (retired || isMove || hasLeft) log[owned && !retired ? 'info' : 'debug']('stream.lost', fields);
    else this.#outage.warn('stream.lost', fields);
    // A tracker may answer the search for the owner, which then cannot be reached or refuses the worker.
    if (!retired && now - (this.#lostAt ??= now) >= logIntervalMs) {
      this.#lostAt = now;
      if (owners.connected !== false) log.warn('tracker.missing', fields);
    }
    if (this.#current === undefined && (!retired || drained))
      this.#pauseBefore(address, groupMovingReasons.has(error.reason) ? movingPauseMs : brokenPauseMs);
    if (error.reason === 'NOT_OWNER' && error.owner !== undefined) this.#recordOwner(error.owner);
    // The tracker is alive and the group has no owner yet. After some tries its map may be outdated.
    else if (error.reason === 'NOT_OWNER' && this.#tries % triesPerMap !== 0) owners.forgetOwner(address);
    else if (!retired && error.reason !== 'LOADING') owners.recordUnreachable(address);
    this.follow();
  }

  /**
   * Returns the advice for an unreachable owner. Workers connect to its advertised address, not to the configured one.
   */
  #adviceFor(address: string): { advice?: string } {
    const { trackers } = this.#deps;
    if (trackers.length === 0 || trackers.includes(address)) return {};
    return {
      advice: `the tracker at ${trackers.join(', ')} advertises the address ${address}; if this worker cannot reach that, start the tracker with another --advertise`,
    };
  }

  /** Opens no more sessions. */
  stop(): void {
    this.#stopped = true;
    this.#subscription.close();
    this.#pause?.timer.cancel();
  }

  /** Handles new routes. They come from a live tracker, so no pause is needed. */
  #routesChanged(): void {
    if (!this.#isRecordingOwner) {
      this.#tries = 0;
      this.#pause?.timer.cancel();
      this.#pause = undefined;
    }
    this.follow();
  }

  #recordOwner(address: string): void {
    this.#isRecordingOwner = true;
    this.#deps.owners.recordOwner(this.#deps.nodeGroup, address);
    this.#isRecordingOwner = false;
  }

  #recordFormerOwner(address: string): void {
    this.#formerOwners = [address, ...this.#formerOwners.filter((each) => each !== address)].slice(0, maxFormerOwners);
  }

  #endRetired(session: WorkSession): void {
    session.close(new LtsError('CANCELLED', 'the owner of the group has moved'));
  }

  #pauseBefore(address: string, firstMs: number): void {
    this.#pause?.timer.cancel();
    const timer = this.#deps.clock.after(backoffMs(this.#tries++, firstMs, 2_000), () => {
      this.#pause = undefined;
      this.follow();
    });
    this.#pause = { address, timer };
  }
}
