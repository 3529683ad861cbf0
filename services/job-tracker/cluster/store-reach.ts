import { z } from 'zod';
import { parseDocument } from '../../../shared/registry/document-json.ts';
import { type DocumentValue, isGood, type Registry, type RegistryDocument } from '../../../shared/registry/registry.ts';
import type { Clock } from '../../../shared/time/clock.ts';

/** The trackers without the store, by incarnation. `alone` is set by another tracker that has it. */
const schema = z.record(z.string().max(64), z.enum(['lost', 'alone']));
type Entries = z.infer<typeof schema>;

export interface StoreReachDeps {
  registry: Registry;
  incarnation: string;
  sessionTimeoutMs: number;
  /** Interval between the calls of `tick`. */
  tickMs: number;
  isRegistered(incarnation: string): boolean;
  /** Called when `isLost` or an answer of `isExcluded` may have changed. */
  onChange(): void;
  clock: Clock;
}

/** Time in which every tracker reconnects to a store that has returned. */
const reconnectMs = 8_000;

/**
 * Finds the trackers that cannot use the store while others can, through a document of the registry.
 *
 * A tracker that has not reached the store for most of a session timeout enters itself as `lost`, and removes its entry
 * when it does again. That alone moves nothing. Another tracker changes the entry to `alone` once it has reached the
 * store after seeing it. If it has just missed the store itself, it first leaves the other the time to reconnect. So
 * nothing moves while the store is away for all, whoever notices its loss or its return first. A tracker that is `alone`
 * leaves the election and gets no partitions, and nobody waits for it to release them.
 */
export class StoreReach {
  readonly #deps: StoreReachDeps;
  readonly #document: RegistryDocument;
  #stored: DocumentValue | null = null;
  #entries: Entries = {};
  /** Ticks are counted in place of time, so that a pause of this process is no outage. */
  #ticksWithoutStore = 0;
  /** Time for which this tracker has had the store while each entry has stood. Its own misses do not reset it. */
  readonly #aheadMs = new Map<string, number>();
  /** Monotonic times: of the document's last change, of the start of the last successful check, and of the last outage. */
  #seenAt = 0;
  #reachedAt = Number.NEGATIVE_INFINITY;
  #missedAt = Number.NEGATIVE_INFINITY;
  #isFollowing = false;
  #isWriting = false;

  constructor(deps: StoreReachDeps) {
    this.#deps = deps;
    this.#document = deps.registry.document('store-reach');
  }

  follow(): void {
    this.#isFollowing = true;
    this.#document.watch((value) => {
      [this.#stored, this.#entries, this.#seenAt] = [value, decode(value), this.#deps.clock.monotonic()];
      for (const each of this.#aheadMs.keys()) if (!(each in this.#entries)) this.#aheadMs.delete(each);
      this.#deps.onChange();
      this.#write();
    });
  }

  /** Whether this tracker has been without the store for about a session timeout. */
  get isLost(): boolean {
    const { tickMs, sessionTimeoutMs } = this.#deps;
    return this.#ticksWithoutStore >= Math.max(3, Math.floor(sessionTimeoutMs / tickMs));
  }

  isExcluded(incarnation: string): boolean {
    return this.#entries[incarnation] === 'alone';
  }

  tick(): void {
    for (const each of this.#ticksWithoutStore === 0 ? Object.keys(this.#entries) : [])
      this.#aheadMs.set(each, (this.#aheadMs.get(each) ?? 0) + this.#deps.tickMs);
    // One slow check is no outage.
    if (this.#ticksWithoutStore > 1) this.missed();
    this.#count(this.#ticksWithoutStore + 1);
  }

  /** Records a failed check of the store. */
  missed(): void {
    this.#missedAt = this.#deps.clock.monotonic();
  }

  /** Records a successful check or other call, with the monotonic time of its start. */
  reached(askedAt: number): void {
    this.#reachedAt = Math.max(this.#reachedAt, askedAt);
    this.#count(0);
  }

  #count(ticks: number): void {
    const wasLost = this.isLost;
    this.#ticksWithoutStore = ticks;
    if (wasLost !== this.isLost) this.#deps.onChange();
    this.#write();
  }

  /** A write that fails or meets another is repeated at the next tick or change of the document. */
  #write(): void {
    const { incarnation: own, registry } = this.#deps;
    const isSteady = this.#reachedAt > Math.max(this.#seenAt, this.#missedAt + reconnectMs);
    const next: Entries = {};
    for (const [each, state] of Object.entries(this.#entries)) {
      const mayConfirm = isSteady || (this.#aheadMs.get(each) ?? 0) > reconnectMs;
      if (each === own ? this.isLost : !mayConfirm) next[each] = state;
      else if (each !== own && this.#deps.isRegistered(each)) next[each] = 'alone';
    }
    if (this.isLost && this.#deps.isRegistered(own)) next[own] ??= 'lost';
    const text = JSON.stringify(next);
    if (!this.#isFollowing || this.#isWriting || !isGood(registry.state) || text === JSON.stringify(this.#entries))
      return;
    this.#isWriting = true;
    const stored = this.#stored;
    void this.#document
      .write(Buffer.from(text), stored?.version ?? 'create')
      .catch(() => undefined)
      .then(() => {
        this.#isWriting = false;
        if (this.#stored !== stored) this.#write();
      });
  }
}

/** An invalid document excludes nobody. */
function decode(value: DocumentValue | null): Entries {
  return (value && parseDocument(value.data, schema)) ?? {};
}
