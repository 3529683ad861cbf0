import type { GroupMaster } from '../../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { Clock, Timer } from '../../../../shared/time/clock.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';

/** The operations on the members of a group. */
export interface MemberPort<M> {
  nameOf(member: M): string;
  /** Newest time of the member's own clock. 0 means the member does not send it. */
  newestTime(member: M): number;
  /** Announces the master to a member. The message may get lost; each `renew` repeats it. */
  notify(member: M, master: GroupMaster): void;
  /**
   * Asks whether the member considers itself the master, for `claims`. Each `renew` repeats it. Without it, members say
   * so when they join.
   */
  ask?(member: M): void;
}

interface Group<M> {
  name: string;
  partition: number;
  /** Connected members, the oldest first. */
  members: Set<M>;
  master: M | undefined;
  token: number;
  /** Whether the master's stream is lost. It may still consider itself the master. */
  lost: boolean;
  /** Timer that runs until no member can consider itself the master any more. */
  wait: Timer | undefined;
}

/**
 * One master per group, chosen by the owner of the group's partition.
 *
 * The member that has been connected longest is master, and stays it while its stream is good. A mastership is a lease
 * of five sixths of the grace time. The owner renews it constantly, each time with the newest time that it has received
 * from the member's own clock, and the lease counts from that time (shared/master/master-lease.ts).
 *
 * The next master is chosen when the old one has certainly left, or a whole grace time after its stream was lost. So
 * two masters never overlap, unless a node stands still. A new owner does not know the master: it asks, and the member
 * that claims to be master stays it; otherwise the choice waits for the grace time. Claims from before the question do
 * not count, because others may have followed since.
 *
 * An earlier owner must not extend a lease beyond that grace time. Therefore an owner renews only while the store has
 * confirmed its epoch within the last sixth of it. Each choice has a higher token than all before it, including those
 * of earlier owners, because the token starts with the epoch. It is the fence against a node that stood still.
 */
export class GroupMasters<M> {
  readonly #owned: OwnedGroups;
  readonly #port: MemberPort<M>;
  readonly #graceMs: number;
  readonly #clock: Clock;
  readonly #groups = new Map<string, Group<M>>();
  /** Monotonic time and epoch of each partition's takeover. */
  readonly #adopted = new Map<number, { at: number; epoch: number }>();

  constructor(owned: OwnedGroups, port: MemberPort<M>, graceMs: number, clock: Clock) {
    this.#owned = owned;
    this.#port = port;
    this.#graceMs = graceMs;
    this.#clock = clock;
  }

  /** Returns the length of a master's lease in milliseconds. `renew` has to be called several times within it. */
  static leaseMs(graceMs: number): number {
    return Math.floor((graceMs * 5) / 6);
  }

  /** Returns the member's token if it is the master, otherwise 0. */
  tokenOf(name: string, member: M): number {
    const group = this.#groups.get(name);
    return group !== undefined && group.master === member && !group.lost ? group.token : 0;
  }

  /** Adds a member that has connected or reconnected. `earlier` is the token of its last mastership, or 0. */
  joined(name: string, member: M, earlier: number): void {
    const group = this.#group(name);
    if (group === undefined) return;
    group.members.add(member);
    const returns =
      group.master !== undefined && group.lost && (group.master === member || (earlier > 0 && earlier === group.token));
    if (returns) {
      group.wait?.cancel();
      Object.assign(group, { master: member, lost: false, wait: undefined });
    } else if (group.master === undefined && group.wait === undefined) return this.#choose(group, member);
    this.#notify(group, member);
  }

  /** Takes a member's reply to `ask`: the token under which it considers itself the master, or 0. */
  claims(name: string, member: M, token: number): void {
    const group = this.#groups.get(name);
    if (token > 0 && group?.members.has(member) === true && group.master === undefined) this.#choose(group, member);
  }

  /** Handles the loss of a member's stream. The member may still be alive. */
  lost(name: string, member: M): void {
    const group = this.#groups.get(name);
    if (group === undefined) return;
    group.members.delete(member);
    if (group.master === member && !group.lost) {
      group.lost = true;
      this.#wait(group, this.#graceMs);
    } else this.#forgetEmpty(group);
  }

  /** Removes a member that has certainly left and no longer considers itself the master. */
  left(name: string, member: M): void {
    const group = this.#groups.get(name);
    if (group === undefined) return;
    group.members.delete(member);
    if (group.master === member) this.#next(group);
    this.#forgetEmpty(group);
  }

  /** Handles the takeover or reload of a partition. Tokens then start with its new epoch. */
  adopted(partition: number): void {
    const epoch = this.#owned.partitions.get(partition)?.epoch ?? 0;
    // With consecutive epochs nobody else owned the partition in between and chose other masters.
    const isAgain = this.#adopted.get(partition)?.epoch === epoch - 1;
    this.#adopted.set(partition, { at: this.#clock.monotonic(), epoch });
    for (const group of this.#groups.values()) {
      if (group.partition !== partition) continue;
      if (!isAgain) this.#forget(group);
      else if (group.master !== undefined && !group.lost) this.#choose(group, group.master);
    }
  }

  /** Returns how long members of an earlier owner may still reconnect. The very first owner does not wait. */
  settlesInMs({ partition, epoch }: { partition: number; epoch: number }): number {
    if (epoch === 1) return 0;
    return (this.#adopted.get(partition)?.at ?? -Infinity) + this.#graceMs - this.#clock.monotonic();
  }

  /** Forgets groups of partitions that are not owned any more. Their next owner renews the masters. */
  dropped(): void {
    for (const partition of this.#adopted.keys())
      if (!this.#owned.partitions.has(partition)) this.#adopted.delete(partition);
    for (const group of this.#groups.values()) if (!this.#owned.partitions.has(group.partition)) this.#forget(group);
  }

  /** Renews the leases, and announces the masters to all members again. */
  renew(): void {
    for (const group of this.#groups.values()) for (const member of group.members) this.#notify(group, member);
  }

  #group(name: string): Group<M> | undefined {
    const known = this.#groups.get(name);
    if (known !== undefined) return known;
    const owned = this.#owned.partitions.get(this.#owned.partitionOf(name));
    if (owned === undefined) return undefined;
    const group: Group<M> = {
      name,
      partition: owned.partition,
      members: new Set(),
      master: undefined,
      token: 0,
      lost: false,
      wait: undefined,
    };
    this.#groups.set(name, group);
    const leftMs = this.settlesInMs(owned);
    if (leftMs > 0) this.#wait(group, leftMs);
    return group;
  }

  #wait(group: Group<M>, waitMs: number): void {
    group.wait?.cancel();
    group.wait = this.#clock.after(
      waitMs,
      () => {
        this.#next(group);
        this.#forgetEmpty(group);
      },
      { unref: true },
    );
  }

  #next(group: Group<M>): void {
    group.wait?.cancel();
    const [oldest] = group.members;
    Object.assign(group, { master: undefined, lost: false, wait: undefined });
    if (oldest !== undefined) this.#choose(group, oldest);
  }

  #choose(group: Group<M>, master: M): void {
    const partition = this.#owned.partitions.get(group.partition);
    if (partition === undefined) return;
    group.wait?.cancel();
    Object.assign(group, { master, lost: false, wait: undefined, token: this.#owned.nextFence(partition) });
    for (const member of group.members) this.#notify(group, member);
  }

  #notify(group: Group<M>, member: M): void {
    const { master, token, lost } = group;
    if (master === undefined) return this.#port.ask?.(member);
    if (lost || !this.#isConfirmed(group)) return;
    this.#port.notify(member, {
      self: member === master,
      node_id: this.#port.nameOf(master),
      token,
      lease: GroupMasters.leaseMs(this.#graceMs),
      heard: this.#port.newestTime(member),
    });
  }

  /**
   * Whether the store has recently confirmed the epoch. Otherwise another tracker may own the partition and choose
   * another master after the grace time, which no lease may outlast.
   */
  #isConfirmed({ partition }: Group<M>): boolean {
    const confirmedAt = this.#owned.partitions.get(partition)?.confirmedAt ?? Number.NEGATIVE_INFINITY;
    return this.#clock.monotonic() - confirmedAt <= this.#graceMs - GroupMasters.leaseMs(this.#graceMs);
  }

  #forgetEmpty(group: Group<M>): void {
    if (group.members.size === 0 && group.wait === undefined) this.#groups.delete(group.name);
  }

  #forget(group: Group<M>): void {
    group.wait?.cancel();
    this.#groups.delete(group.name);
  }
}
