import type { Registry } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { UnreachedState } from '../lead.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import { AddressCheck } from './address-check.ts';
import { AddressProbes } from './address-probes.ts';
import type { ProbeAddress } from './probe-address.ts';
import { StoreProof, type StoreProofDeps } from './store-proof.ts';
import { StoreWitness } from './store-witness.ts';
import { asFault, TrackerBoard, type TrackerRow } from './tracker-board.ts';
import { Witnesses } from './witnesses.ts';

export interface MembershipPorts extends Pick<StoreProofDeps, 'incarnation' | 'onFailed' | 'log'> {
  config: { sessionTimeout: number };
  registry: Registry;
  store: QueueStore;
  clock: Clock;
  newId: (now: number) => string;
  probeAddress?: ProbeAddress | undefined;
}

/** The callbacks by which the checks reach the rest of the tracker. */
export interface MembershipDeps {
  hasWorkers(): boolean;
  /** Called when the `unreached` state of a tracker has changed. */
  onChange(): void;
}

/** Interval between the calls of `tick`. */
const tickMs = 1_000;
/** Number of ticks for which a joining tracker waits for the probes of its address. */
const maxProbeTicks = 4;

/**
 * The checks that trackers make of each other: that they share one store, and that they can be reached. They work
 * through one document of the registry (`tracker-board.ts`), so trackers need no access to each other.
 */
export class Membership {
  readonly #ports: MembershipPorts;
  readonly #deps: MembershipDeps;
  readonly #board: TrackerBoard;
  readonly #witnesses: Witnesses;
  /** Both are missing without ZooKeeper: a copy of a store has its own copy of a registry that is kept in it. */
  readonly #proof: StoreProof | undefined;
  readonly #witness: StoreWitness | undefined;
  readonly #probes: AddressProbes | undefined;
  readonly #address: AddressCheck;
  readonly #joined = Promise.withResolvers<void>();
  #state: 'starting' | 'joining' | 'joined' | 'left' = 'starting';
  #probeTicks = 0;
  /** The `unreached` states at the last call of `onChange`. */
  #states = '';

  constructor(ports: MembershipPorts, deps: MembershipDeps) {
    const { registry, incarnation, store, probeAddress, newId, clock, config } = ports;
    this.#ports = ports;
    this.#deps = deps;
    const board = (this.#board = new TrackerBoard(registry, incarnation));
    const witnesses = (this.#witnesses = new Witnesses(registry, board));
    const shared = { ...ports, ...deps, board, witnesses };
    const check = (): void => this.#check();
    this.#address = new AddressCheck(shared);
    this.#probes = probeAddress && new AddressProbes({ ...shared, probeAddress, onResult: check });
    if (registry.kind !== 'zookeeper') return;
    this.#witness = new StoreWitness({ ...shared, catalog: store.catalog });
    this.#proof = new StoreProof({
      ...shared,
      sessionTicks: config.sessionTimeout / tickMs,
      newChallenge: () => newId(clock.now()),
      onPassed: check,
    });
  }

  /** Resolves when this tracker may register. Its store must be open. A failed proof goes to `onFailed` of the ports. */
  join(address: string, storeName: string): Promise<void> {
    if (this.#proof === undefined && this.#probes === undefined) return Promise.resolve();
    this.#state = 'joining';
    this.#board.follow(address, () => this.#check());
    this.#postDatabase();
    if (this.#proof !== undefined) this.#witnesses.follow(() => this.#check());
    this.#witness?.follow(storeName);
    this.#proof?.begin();
    return this.#joined.promise;
  }

  /** Stops the checks, because the store is about to close. */
  leave(): void {
    this.#state = 'left';
  }

  /** Why this tracker may not register yet, unless it has proved its store. */
  get unprovenBecause(): string | undefined {
    return this.#state === 'joining' && this.#proof?.isPassed === false ? this.#proof.waitsFor : undefined;
  }

  rowOf(incarnation: string): TrackerRow | undefined {
    return this.#board.rowOf(incarnation);
  }

  unreachedState(incarnation: string): UnreachedState | undefined {
    return this.rowOf(incarnation)?.unreached?.state;
  }

  /** Records a call by which a gateway or worker shows that it reaches this tracker. Returns a function for its end. */
  called(): () => void {
    return this.#address.called();
  }

  /** @param storeFault why this tracker cannot use the store, if it cannot */
  tick(storeFault: string | undefined): void {
    if (this.#state === 'starting' || this.#state === 'left') return;
    this.#board.update({ storeFault: storeFault && asFault(storeFault) });
    this.#postDatabase();
    if (this.#board.isCurrent) this.#probeTicks++;
    for (const part of [this.#board, this.#probes, this.#address, this.#proof]) part?.tick();
    this.#check();
  }

  #postDatabase(): void {
    const reached = this.#ports.store.continuity?.timelines?.reached();
    if (reached === undefined) return;
    this.#board.update({ database: `${reached.origin} ${reached.database}`.slice(0, 200) });
  }

  #check(): void {
    if (this.#state === 'left' || !this.#board.isCurrent) return;
    for (const part of [this.#probes, this.#address, this.#proof, this.#witness]) part?.check();
    if (this.#state === 'joining' && this.#mayRegister) {
      this.#state = 'joined';
      this.#joined.resolve();
    }
    const trackers = [this.#ports, ...this.#board.peers].map(({ incarnation }) => incarnation);
    const states = trackers.flatMap((each) => this.unreachedState(each)?.concat(each) ?? []).join();
    if (states === this.#states) return;
    this.#states = states;
    this.#deps.onChange();
  }

  /** The row is posted first, so that the leader gives no partitions to a tracker that nobody reaches. */
  get #mayRegister(): boolean {
    const isProbed = this.#probes === undefined || (this.#probes.isComplete && this.#address.isDecided);
    return (this.#proof?.isPassed ?? true) && ((isProbed && this.#board.isPosted) || this.#probeTicks > maxProbeTicks);
  }
}
