import type { ProbeAddress } from './probe-address.ts';
import { asFault, type TrackerBoard } from './tracker-board.ts';

export interface AddressProbeDeps {
  incarnation: string;
  board: TrackerBoard;
  probeAddress: ProbeAddress;
  /** Called after the result of a probe. */
  onResult(): void;
}

/** Number of ticks between two probes of one tracker. */
const ticksBetweenProbes = 2;
/** Number of probes in a row that must fail before a tracker that has answered counts as missed. */
const maxLostProbes = 3;
/** Number of healthy trackers that each tracker probes, so that a large cluster does not probe all pairs. */
const neighbourCount = 3;

interface Target {
  address: string;
  isProbing: boolean;
  lostProbes: number;
  /** Undefined before the first result. */
  fault?: string;
}

/**
 * Probes the advertised addresses of other trackers, and puts the results on the board. It probes its neighbours in the
 * order of incarnations, and all trackers that join or that nobody else reaches. A tracker that is alone probes itself.
 */
export class AddressProbes {
  readonly #deps: AddressProbeDeps;
  #targets = new Map<string, Target>();
  #ticks = 0;

  constructor(deps: AddressProbeDeps) {
    this.#deps = deps;
  }

  /** Whether each target has a result. */
  get isComplete(): boolean {
    return [...this.#targets.values()].every(({ fault }) => fault !== undefined);
  }

  tick(): void {
    if (++this.#ticks % ticksBetweenProbes === 0) for (const target of this.#targets.values()) void this.#probe(target);
  }

  /** Chooses the targets after a change of the board, and probes the new ones at once. */
  check(): void {
    const known = this.#targets;
    this.#targets = new Map(
      this.#addresses().map(([each, address]) => [
        each,
        known.get(each) ?? { address, isProbing: false, lostProbes: 0 },
      ]),
    );
    for (const [each, target] of this.#targets) if (!known.has(each)) void this.#probe(target);
    this.#post();
  }

  /** Returns the incarnation and address of each target. */
  #addresses(): [string, string][] {
    const { board, incarnation: own } = this.#deps;
    const rows = board.otherRows.toSorted(([a], [b]) => (a < b ? -1 : 1));
    const registered = rows.filter(([, { isJoining }]) => !isJoining);
    const inTurn = [...registered.filter(([each]) => each > own), ...registered.filter(([each]) => each < own)];
    const chosen = new Set([
      ...inTurn.slice(0, neighbourCount),
      ...rows.filter(([, { isJoining, unreached }]) => isJoining || unreached),
    ]);
    const others = Array.from(chosen, ([each, { address }]): [string, string] => [each, address]);
    return registered.length > 0 ? others : [...others, [own, board.rowOf(own)?.address ?? '']];
  }

  async #probe(target: Target): Promise<void> {
    if (target.isProbing) return;
    target.isProbing = true;
    const fault = await this.#deps.probeAddress(target.address);
    target.isProbing = false;
    target.lostProbes = fault === '' ? 0 : target.lostProbes + 1;
    if (target.fault === '' && target.lostProbes < maxLostProbes) return;
    target.fault = asFault(fault);
    this.#post();
    this.#deps.onResult();
  }

  #post(): void {
    const results = [...this.#targets].flatMap(([each, { fault }]) => (fault === undefined ? [] : [[each, fault]]));
    this.#deps.board.update({ probes: Object.fromEntries(results) as Record<string, string> });
  }
}
