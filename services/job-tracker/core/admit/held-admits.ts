/**
 * Lets admits wait a moment for a slot. A job that finds one is stored with its first attempt; one that does not is
 * stored as ready, and written again when it starts. So when submits outrun the slots, holding their replies back
 * saves a write per job.
 *
 * Only a group that frees slots quickly holds admits, and for at most 100 ms. A held admit is neither stored nor
 * acknowledged. The admits of a group keep their order, and those of a bundle (see commit-pipeline.ts) are stored together.
 */
import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import type { Reservation } from '../dispatch/reservation.ts';
import type { Bundle } from '../queue/fair-queue.ts';
import type { GroupQueue } from '../queue/owned-groups.ts';
import type { Admit } from '../../store/transitions.ts';
import { ruleFor } from '../../store/run-marks.ts';

/** Stores an admit that was held, with a slot if it has got one. */
export type StoreAdmit = (reservation: Reservation | undefined) => void;

interface Held {
  admit: Admit;
  store: StoreAdmit;
  bundle: Bundle | undefined;
  /** Arrival number among all held admits. */
  order: number;
  /** Monotonic time until which it may wait. */
  until: number;
}

export interface HeldAdmitDeps {
  /** Reserves a slot for the first held admit of a group. */
  reserve(group: GroupQueue, admit: Admit): Reservation | undefined;
  /** Returns the number of ready jobs that get a slot before a held admit of this type. Undefined if it may get none. */
  placeInLine(group: GroupQueue, type: string): number | undefined;
  clock: Pick<Clock, 'monotonic' | 'after'>;
  /** Starts a second from which a group holds admits. */
  minStartRate?: number | undefined;
}

const maxWaitMs = 100;
const defaultMinStartRate = 1_000;
/** Maximum size of the held jobs of all groups. */
const maxHeldBytes = 16 * 1024 * 1024;

export class HeldAdmits {
  readonly #deps: HeldAdmitDeps;
  readonly #queues = new Map<GroupQueue, { admits: Held[]; timer: Timer }>();
  readonly #rates = new WeakMap<GroupQueue, { at: number; started: number; perSecond: number }>();
  /** The order of the last held admit of each bundle. */
  readonly #bundleEnds = new Map<Bundle, number>();
  #bytes = 0;
  #heldCount = 0;

  constructor(deps: HeldAdmitDeps) {
    this.#deps = deps;
  }

  /**
   * Holds an admit that has found no slot, and returns true. If it should not wait, stores the held ones before it and
   * returns false.
   */
  hold(group: GroupQueue, admit: Admit, bundle: Bundle | undefined, store: StoreAdmit): boolean {
    const queue = this.#queues.get(group);
    const { limitKey, startWithinMs } = admit.policy;
    const isPlain =
      admit.dueAt <= admit.createdAt && (ruleFor(admit.policy) ?? startWithinMs ?? admit.runState) === undefined;
    const isAlike = admit.priority === (queue?.admits[0]?.admit ?? admit).priority;
    // An admit that its key will hold needs no slot, and waits only to stay behind the others.
    const followsAtOnce = (bundle?.lastOrder ?? -1) >= 0 || (queue === undefined && group.queuedKeys.has(limitKey));
    if (!isPlain || !isAlike || followsAtOnce || this.#bytes > maxHeldBytes || !this.#getsSlotSoon(group, admit)) {
      this.#release(group, Infinity);
      return false;
    }
    const held = { admit, store, bundle, order: this.#heldCount++, until: this.#deps.clock.monotonic() + maxWaitMs };
    if (bundle !== undefined) this.#bundleEnds.set(bundle, held.order);
    if (queue === undefined) this.#queues.set(group, { admits: [held], timer: this.#expireIn(group, maxWaitMs) });
    else queue.admits.push(held);
    group.held++;
    this.#bytes += admit.job.length;
    return true;
  }

  /** Gives the free slots of a group to its held admits. */
  slotsFreed(group: GroupQueue): void {
    this.#release(group, -Infinity);
  }

  /** Stores the held admits of a group, so that a request that came after them finds them. */
  releaseGroup(group: GroupQueue | undefined): void {
    if (group !== undefined) this.#release(group, Infinity);
  }

  /** Stores all held admits, before a shutdown. */
  releaseAll(): void {
    for (const group of this.#queues.keys()) this.#release(group, Infinity);
  }

  /** Whether the jobs ahead would all start within the wait, at the rate of the last tenth of a second. */
  #getsSlotSoon(group: GroupQueue, { type }: Admit): boolean {
    const [at, { started }] = [this.#deps.clock.monotonic(), group];
    let rate = this.#rates.get(group);
    if (rate === undefined || at - rate.at >= maxWaitMs) {
      const perSecond = rate === undefined ? 0 : ((started - rate.started) * 1_000) / (at - rate.at);
      this.#rates.set(group, (rate = { at, started, perSecond }));
    }
    const isQuick = rate.perSecond >= (this.#deps.minStartRate ?? defaultMinStartRate);
    return isQuick && (this.#deps.placeInLine(group, type) ?? Infinity) <= (rate.perSecond * maxWaitMs) / 1_000;
  }

  /** Stores the first admits: those that get a slot or need none, those whose wait ends by `expiredAt`, and the rest of their bundles. */
  #release(group: GroupQueue, expiredAt: number): void {
    const queue = this.#queues.get(group);
    if (queue === undefined) return;
    let count = 0;
    let bundledUntil = -1;
    for (const { admit, store, bundle, order, until } of queue.admits) {
      const reservation = this.#deps.reserve(group, admit);
      const mayWait = until > expiredAt && order > bundledUntil && !group.queuedKeys.has(admit.policy.limitKey);
      if (reservation === undefined && mayWait) break;
      if (bundle !== undefined) {
        bundledUntil = Math.max(bundledUntil, this.#bundleEnds.get(bundle) ?? -1);
        this.#bundleEnds.delete(bundle);
      }
      count++;
      group.held--;
      this.#bytes -= admit.job.length;
      store(reservation);
    }
    if (count < queue.admits.length) return void queue.admits.splice(0, count);
    queue.timer.cancel();
    this.#queues.delete(group);
  }

  #expireIn(group: GroupQueue, delayMs: number): Timer {
    const { clock } = this.#deps;
    return clock.after(delayMs, () => {
      this.#release(group, clock.monotonic() + 1);
      const queue = this.#queues.get(group);
      if (queue !== undefined) queue.timer = this.#expireIn(group, (queue.admits[0]?.until ?? 0) - clock.monotonic());
    });
  }
}
