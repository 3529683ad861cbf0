import { page } from '../../store/page.ts';
import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import { backoffMs } from '../../../../shared/time/backoff.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { Pacer } from '../../../../shared/time/pacer.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { FeedbackRow, FeedbackSettlement } from '../../store/log-and-feedback-rows.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { Receiver } from './receiver.ts';

/** Rows of one group that are read ahead. */
const readAhead = 500;
/** Maximum rows of one group that wait in memory. Further ones are read when the receivers have caught up. */
const maxFresh = 1_000;
/** Maximum rows of a frame. It also ends with the row whose message exceeds the second limit, in bytes. */
const frameRows = 100;
const frameBytes = 1024 * 1024;
/** Time after which an unacknowledged result counts as failed and is sent again. */
const ackTimeoutMs = 30_000;
/** Number of failures after which a result is dead. */
export const maxFailures = 20;
const sweepMs = 1_000;
/** Interval between writes of settlements under load. */
const settleMs = 50;

interface Delivery {
  row: FeedbackRow;
  receiver: Receiver;
  until: number;
}

interface Group {
  receivers: Set<Receiver>;
  /** Results that were not sent yet, oldest first, by id. */
  waiting: Map<string, FeedbackRow>;
  /** Results that came from memory during the running read. They queue behind its rows. */
  fresh: FeedbackRow[];
  inFlight: Map<string, Delivery>;
  /** Results whose settlement is being stored. They are not read again. */
  settling: Set<string>;
  readUpTo: number;
  /** Whether the next read begins with the oldest row. Unlike `#discardAndReread`, this keeps the running read. */
  nextReadFromOldest: boolean;
  mayHaveMore: boolean;
  reading: boolean;
  /** Whether a delivery will follow at the end of this turn of the event loop. */
  isPlanned: boolean;
  /** Counter that grows when reading starts over. Results of older reads are ignored. */
  generation: number;
  /** Id of the oldest due result, if the last check found it neither waiting, in flight nor settling. */
  passedOver: string | undefined;
}

/**
 * Delivers the results that are owed to JobClients until they are acknowledged.
 *
 * A result is a row of the store from the commit that ended its instance. States: owed → in flight (sent to one
 * receiver of its group) → taken (row deleted) or failed (backoff, then owed again) → dead after 20 failures, until a
 * user resends it. The store owns the rows, and this class only the deliveries in flight. After a restart, the loss of
 * a receiver or the move of a partition, the rows are still owed and are read again. A tracker delivers the results of
 * its own partitions only, and a receiver has a stream to every tracker. Delivery is at least once, with the instance
 * id each time.
 *
 * While the receivers keep up, a result comes from memory right after its commit, and only the sweep reads the store.
 * A row may then arrive both ways, and a read may show one that was taken meanwhile. So taken ids are remembered for a
 * moment, and a result comes twice only after a failure.
 */
export class FeedbackDelivery {
  readonly #store: Pick<QueueStore, 'readFeedback' | 'settleFeedback'>;
  /** The partitions whose results this tracker delivers. */
  readonly #owned: Pick<OwnedGroups, 'partitions' | 'partitionOf'>;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #groups = new Map<string, Group>();
  #settlement: FeedbackSettlement = { taken: [], failed: [] };
  #writing = false;
  readonly #pacer: Pacer;
  /** Ids of the results that were acknowledged lately, the newer set first. */
  #acked = [new Set<string>(), new Set<string>()] as const;
  /** Number of the sets that were begun so far, and that number at the start of each running read. */
  #ackedEra = 0;
  readonly #reads = new Map<Group, number>();
  /** Callbacks for the end of the next settlement. */
  readonly #awaiting: (() => void)[] = [];

  constructor(
    store: Pick<QueueStore, 'readFeedback' | 'settleFeedback'>,
    owned: Pick<OwnedGroups, 'partitions' | 'partitionOf'>,
    clock: Clock,
    log: Logger,
  ) {
    this.#store = store;
    this.#owned = owned;
    this.#clock = clock;
    this.#log = log;
    this.#pacer = new Pacer(clock, settleMs, () => this.#flush());
  }

  get hasReceivers(): boolean {
    return this.#groups.size > 0;
  }

  receivers(): Receiver[] {
    return [...this.#groups.values()].flatMap((group) => [...group.receivers]);
  }

  /** Adds a connected receiver. */
  add(receiver: Receiver): void {
    const group = this.#group(receiver.submitNodeGroup);
    group.receivers.add(receiver);
    this.#log.info('client.online', { group: receiver.submitNodeGroup, client: receiver.clientId });
    this.#discardAndReread(group);
    this.#deliver(receiver.submitNodeGroup, group);
  }

  /** Removes a receiver. Its unacknowledged results go to the others. */
  remove(receiver: Receiver): void {
    const group = this.#groups.get(receiver.submitNodeGroup);
    if (group === undefined || !group.receivers.delete(receiver)) return;
    this.#log.info('client.offline', { group: receiver.submitNodeGroup, client: receiver.clientId });
    for (const [id, delivery] of group.inFlight) if (delivery.receiver === receiver) group.inFlight.delete(id);
    this.#discardAndReread(group);
    if (group.receivers.size === 0) this.#groups.delete(receiver.submitNodeGroup);
    else this.#deliver(receiver.submitNodeGroup, group);
  }

  /** Handles a commit that has made a result of the group owed. `row` is that result, if it is known. */
  owed(submitNodeGroup: string, row?: FeedbackRow): void {
    const group = this.#groups.get(submitNodeGroup);
    if (group === undefined) return;
    const isBehind = group.mayHaveMore || group.waiting.size + group.fresh.length >= maxFresh;
    if (row === undefined || isBehind || !this.#isOwn(row)) group.mayHaveMore = true;
    else if (group.reading) group.fresh.push(row);
    else this.#queue(group, row);
    if (group.isPlanned) return;
    group.isPlanned = true;
    // The results of one commit share a frame.
    queueMicrotask(() => {
      group.isPlanned = false;
      if (this.#groups.get(submitNodeGroup) === group) this.#deliver(submitNodeGroup, group);
    });
  }

  /** Resumes a receiver whose stream has room again. */
  drained(receiver: Receiver): void {
    const group = this.#groups.get(receiver.submitNodeGroup);
    if (group !== undefined) this.#deliver(receiver.submitNodeGroup, group);
  }

  /** Settles the results that a receiver has handled or failed. Unknown ids are settled already. */
  settle(receiver: Receiver, taken: readonly string[], failures: readonly { id: string; message: string }[]): void {
    const group = this.#groups.get(receiver.submitNodeGroup);
    if (group === undefined) return;
    for (const id of taken) {
      if (this.#removeInFlight(group, receiver, id) === undefined) continue;
      group.settling.add(id);
      this.#settlement.taken.push(id);
    }
    for (const { id, message } of failures) {
      const row = this.#removeInFlight(group, receiver, id);
      if (row !== undefined) this.#fail(group, row, message);
    }
    this.#flush();
    this.#deliver(receiver.submitNodeGroup, group);
  }

  /** Calls back when all settlements so far are stored. */
  whenSettled(callback: () => void): void {
    this.#awaiting.push(callback);
    this.#flush();
  }

  /** Starts reading over, because an adopted partition may owe results that are older than those read. */
  adopted(): void {
    for (const [name, group] of this.#groups) {
      this.#discardAndReread(group);
      this.#deliver(name, group);
    }
  }

  /** Forgets the results of dropped partitions, which the next owner delivers. Later acks change nothing. */
  dropped(_partitions: readonly number[], notOwner: (nodeGroup: string) => LtsError): void {
    if (this.#owned.partitions.size === 0) return this.dropAll(notOwner(''));
    for (const group of this.#groups.values()) {
      for (const { row, receiver } of group.inFlight.values())
        if (!this.#isOwn(row)) this.#removeInFlight(group, receiver, row.id);
      this.#discardAndReread(group);
    }
  }

  hasReceiver(submitNodeGroup: string): boolean {
    return (this.#groups.get(submitNodeGroup)?.receivers.size ?? 0) > 0;
  }

  /**
   * Checks whether the oldest due result was skipped, for example because it was committed after a younger one was
   * read. If two checks find the same one, reading starts over. `found` is called unless the result only waited for its
   * next delivery. Call this every few seconds.
   */
  findPassedOver(found: (submitNodeGroup: string, id: string) => void): void {
    for (const [name, group] of this.#groups) {
      if (group.reading || group.readUpTo === 0) continue;
      const { generation } = group;
      this.#store.readFeedback(name, [...this.#owned.partitions.keys()], 0, this.#clock.now(), 1).then(
        ([row]) => {
          const { passedOver } = group;
          group.passedOver = undefined;
          if (
            row === undefined ||
            group.generation !== generation ||
            row.seq > group.readUpTo ||
            this.#isKnown(group, row.id)
          )
            return;
          group.passedOver = row.id;
          // The result may have been settled during the read. Then the next check does not find it.
          if (passedOver !== row.id) return;
          this.#discardAndReread(group);
          if (row.deliveries === 0) found(name, row.id);
          this.#deliver(name, group);
        },
        (error: unknown) => this.#log.warn('store.failed', { operation: 'readFeedback', error }),
      );
    }
  }

  #isKnown(group: Group, id: string): boolean {
    return (
      group.inFlight.has(id) ||
      group.settling.has(id) ||
      group.waiting.has(id) ||
      this.#acked.some((ids) => ids.has(id))
    );
  }

  #queue(group: Group, row: FeedbackRow): void {
    if (!this.#isKnown(group, row.id)) group.waiting.set(row.id, row);
  }

  /** Disconnects all receivers. The rows stay owed. */
  dropAll(error: LtsError): void {
    for (const receiver of this.receivers()) receiver.end(error);
    this.#groups.clear();
  }

  /** Fails overdue acks, and reads results whose backoff is over. Call this about every second. */
  sweep(): void {
    const now = this.#clock.monotonic();
    // Forgets the older set of acknowledged ids, unless a read that began before the last rotation may still return them.
    if ([...this.#reads.values()].every((era) => era === this.#ackedEra)) {
      this.#acked = [new Set(), this.#acked[0]];
      this.#ackedEra++;
    }
    for (const [name, group] of this.#groups) {
      for (const { row, receiver, until } of group.inFlight.values()) {
        if (until > now) continue;
        this.#removeInFlight(group, receiver, row.id);
        // The receiver moves to the end, because it may be stuck forever.
        if (group.receivers.delete(receiver)) group.receivers.add(receiver);
        this.#fail(group, row, `not acknowledged within ${ackTimeoutMs} ms`);
      }
      // Neither results from memory nor one read after another may keep out those whose backoff is over.
      group.mayHaveMore = true;
      if (group.waiting.size === 0) group.nextReadFromOldest = true;
      this.#deliver(name, group);
    }
    this.#flush();
  }

  #group(name: string): Group {
    return this.#groups.getOrInsertComputed(name, () => ({
      receivers: new Set(),
      waiting: new Map(),
      fresh: [],
      inFlight: new Map(),
      settling: new Set(),
      readUpTo: 0,
      nextReadFromOldest: false,
      mayHaveMore: true,
      reading: false,
      isPlanned: false,
      generation: 0,
      passedOver: undefined,
    }));
  }

  #discardAndReread(group: Group): void {
    group.waiting.clear();
    group.fresh = [];
    group.readUpTo = 0;
    group.mayHaveMore = true;
    group.generation++;
  }

  #isOwn(row: FeedbackRow): boolean {
    return this.#owned.partitions.has(this.#owned.partitionOf(row.nodeGroup));
  }

  #removeInFlight(group: Group, receiver: Receiver, id: string): FeedbackRow | undefined {
    const delivery = group.inFlight.get(id);
    if (delivery?.receiver !== receiver) return undefined;
    group.inFlight.delete(id);
    receiver.inFlight.delete(id);
    return delivery.row;
  }

  #fail(group: Group, row: FeedbackRow, message: string): void {
    const failures = row.deliveries + 1;
    const dead = failures >= maxFailures;
    const delayMs = Math.round(backoffMs(failures, sweepMs, 300_000));
    // A test scheduler stops at exact timers, and the sweep does the rest.
    if (this.#clock.test && !dead) this.#clock.after(delayMs, () => undefined, { exact: true });
    group.settling.add(row.id);
    this.#settlement.failed.push({
      id: row.id,
      message: message.slice(0, 1_024).replaceAll('\0', '\uFFFD'),
      nextAt: this.#clock.now() + delayMs,
      dead,
    });
    if (dead)
      this.#log.warn('feedback.dead', {
        instanceId: row.id,
        group: row.submitNodeGroup,
        message: message.slice(0, 200),
      });
  }

  #deliver(name: string, group: Group): void {
    for (const receiver of group.receivers) while (receiver.ready() && this.#send(group, receiver));
    if (group.waiting.size === 0) this.#read(name, group);
  }

  /** Sends one frame. Returns false if there is nothing for the receiver, or it has enough. */
  #send(group: Group, receiver: Receiver): boolean {
    const rows: FeedbackRow[] = [];
    let bytes = 0;
    for (const row of group.waiting.values()) {
      if (receiver.inFlight.size >= receiver.maxInFlight || rows.length >= frameRows || bytes >= frameBytes) break;
      group.waiting.delete(row.id);
      group.inFlight.set(row.id, { row, receiver, until: this.#clock.monotonic() + ackTimeoutMs });
      receiver.inFlight.add(row.id);
      rows.push(row);
      bytes += Buffer.byteLength(row.message);
    }
    if (rows.length > 0) receiver.send(rows);
    return rows.length > 0;
  }

  #read(name: string, group: Group): void {
    if (
      group.reading ||
      !group.mayHaveMore ||
      ![...group.receivers].some((receiver) => receiver.inFlight.size < receiver.maxInFlight)
    )
      return;
    group.reading = true;
    this.#reads.set(group, this.#ackedEra);
    if (group.nextReadFromOldest) group.readUpTo = 0;
    group.nextReadFromOldest = group.mayHaveMore = false;
    const { generation } = group;
    this.#store
      .readFeedback(name, [...this.#owned.partitions.keys()], group.readUpTo, this.#clock.now(), readAhead)
      .then(
        (rows) => {
          group.reading = false;
          this.#reads.delete(group);
          if (generation !== group.generation) return this.#deliver(name, group);
          const last = rows[rows.length - 1];
          if (last !== undefined) group.readUpTo = Math.max(group.readUpTo, last.seq);
          const fresh = group.fresh.splice(0);
          const isFull = page(rows, readAhead, ({ message }) => message).full;
          // After a full page, older rows remain in the store. The fresh rows would overtake them, so they are read later.
          if (isFull) group.mayHaveMore = true;
          for (const row of isFull ? rows : [...rows, ...fresh]) this.#queue(group, row);
          this.#deliver(name, group);
        },
        (error: unknown) => {
          group.reading = false;
          this.#reads.delete(group);
          // The next sweep reads them.
          group.fresh = [];
          this.#log.warn('store.failed', { operation: 'readFeedback', error });
        },
      );
  }

  #flush(): void {
    const { taken, failed } = this.#settlement;
    const count = taken.length + failed.length;
    if (this.#writing || (count > 0 && count < readAhead && this.#awaiting.length === 0 && !this.#pacer.allows()))
      return;
    const awaiting = this.#awaiting.splice(0);
    const callBack = (): void => {
      for (const callback of awaiting) callback();
    };
    if (count === 0) return callBack();
    this.#writing = true;
    this.#settlement = { taken: [], failed: [] };
    void this.#store
      .settleFeedback({ taken, failed })
      .then(
        () => {
          for (const id of taken) this.#acked[0].add(id);
        },
        (error: unknown) => this.#log.warn('store.failed', { operation: 'settleFeedback', error }),
      )
      .then(() => {
        this.#written(
          taken,
          failed.map(({ id }) => id),
        );
        callBack();
      });
  }

  #written(...ids: string[][]): void {
    this.#writing = false;
    for (const group of this.#groups.values()) for (const id of ids.flat()) group.settling.delete(id);
    this.#flush();
  }
}
