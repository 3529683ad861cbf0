import type { GroupMaster__Output } from '../grpc/generated/lts/v1/GroupMaster.ts';
import type { Logger } from '../log/logger.ts';
import type { Clock, Timer } from '../time/clock.ts';

/** The master of a group, as one of its nodes sees it. */
export interface Mastership {
  /** Whether this node is the master. */
  master: boolean;
  /** Node id of the master, or empty if it is unknown. */
  nodeId: string;
  /** Fencing token, which grows with every change. Store it with the master's writes and refuse smaller ones. */
  token: number;
}

/** Listener for changes of the master. */
export type MasterListener = (mastership: Mastership) => void;

/** Notifies listeners of a change, and logs their errors. */
export function notifyListeners(listeners: Iterable<MasterListener>, mastership: Mastership, log: Logger): void {
  for (const listener of listeners)
    try {
      listener(mastership);
    } catch (error) {
      log.error('runner.failed', { what: 'the master listener', error });
    }
}

/**
 * Turns the GroupMaster frames of a node into a mastership. The node is master only during the lease. The lease counts
 * from a time that the node itself sent and the tracker had received when it chose, not from the arrival of the frame,
 * which may have been delayed. So a node that its trackers no longer hear stops being master before another is chosen.
 * Frames with a smaller token come from trackers that do not know yet that they lost the ownership.
 */
export class MasterLease {
  readonly #clock: Clock;
  readonly #onChange: MasterListener;
  #known: Mastership = { master: false, nodeId: '', token: 0 };
  #until = 0;
  #timer: Timer | undefined;
  #closed = false;

  constructor(clock: Clock, onChange: MasterListener) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** The fencing token while this node is master, otherwise 0. */
  get token(): number {
    return this.#known.master && this.#clock.monotonic() < this.#until ? this.#known.token : 0;
  }

  /** The master as far as this node knows. */
  get mastership(): Mastership {
    return this.#known.master && this.token === 0
      ? { master: false, nodeId: '', token: this.#known.token }
      : this.#known;
  }

  /** The clock of this node that trackers receive and return. */
  get time(): number {
    return Math.max(Math.floor(this.#clock.monotonic()), 1);
  }

  /** Handles a GroupMaster frame from a tracker. */
  heard({ self, node_id: nodeId, token, lease, heard }: GroupMaster__Output): void {
    if (this.#closed) return;
    // A token belongs to one election, so a frame with the same token that denies mastership refers to another stream
    // of this node.
    if (token < this.#known.token || (token === this.#known.token && this.#known.master && !self)) return;
    this.#timer?.cancel();
    if (self) return this.#hold(nodeId, token, heard, lease);
    this.#until = 0;
    this.#change({ master: false, nodeId, token });
  }

  /** Ends the lease when the node leaves its group. */
  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#end();
  }

  #end(): void {
    if (this.#known.master) this.#change({ master: false, nodeId: '', token: this.#known.token });
  }

  #hold(nodeId: string, token: number, heard: number, leaseMs: number): void {
    const now = this.#clock.monotonic();
    // Frames of several streams come in any order, so an earlier one must not shorten the lease.
    this.#until = Math.max(this.#until, (heard > 0 ? Math.min(heard, now) : now) + leaseMs);
    if (this.#until <= now) return this.#change({ master: false, nodeId: '', token });
    this.#timer = this.#clock.after(this.#until - now, () => this.#end(), { unref: true });
    this.#change({ master: true, nodeId, token });
  }

  #change(next: Mastership): void {
    const { master, nodeId, token } = this.#known;
    if (master === next.master && nodeId === next.nodeId && token === next.token) return;
    this.#known = next;
    this.#onChange(next);
  }
}
