import type { Logger } from '../../../../shared/log/logger.ts';
import { asFault, type TrackerBoard, type TrackerRow } from './tracker-board.ts';

export interface AddressCheckDeps {
  incarnation: string;
  board: TrackerBoard;
  /** Whether a worker is connected to this tracker. */
  hasWorkers(): boolean;
  log: Logger;
}

type Unreached = TrackerRow['unreached'];

/** Number of ticks that gateways and workers have to reach a doubted tracker. */
const doubtedTicks = 6;

/**
 * Decides whether this tracker can be reached at its advertised address, by the probes of the others on the board.
 *
 * - No state: a tracker reaches it, or a worker is connected.
 * - `doubted`: all probes fail. That may be a firewall between the trackers, so the cluster map asks gateways and
 *   workers to call it. It stays doubted while one of them holds such a call open.
 * - `unreachable`: none of them has called either. This is a warning, and moves nothing.
 * - `excluded`: the same, while some tracker does reach another. It gets partitions only if no other tracker can.
 *
 * A tracker that joins has no partitions to lose, so it is excluded at once and not doubted first.
 */
export class AddressCheck {
  readonly #deps: AddressCheckDeps;
  readonly #openCalls = new Set<symbol>();
  /** Ticks are counted in place of time, so that a pause of this process moves nothing. */
  #ticksWithoutCall = 0;

  constructor(deps: AddressCheckDeps) {
    this.#deps = deps;
  }

  /** Whether the probes of this tracker's address have a result: one has reached it, or all have failed. */
  get isDecided(): boolean {
    const { board, incarnation } = this.#deps;
    const faults = this.#peerRows.map(([, row]) => row.probes?.[incarnation]);
    return board.isCurrent && (faults.includes('') || !faults.includes(undefined));
  }

  /** Records a call by which a gateway or worker shows that it reaches this tracker. Returns a function for its end. */
  called(): () => void {
    const call = Symbol();
    this.#openCalls.add(call);
    this.check();
    return () => void this.#openCalls.delete(call);
  }

  tick(): void {
    if (this.#deps.board.isCurrent) this.#ticksWithoutCall++;
    this.check();
  }

  /** Updates the row of this tracker after a change of the board. */
  check(): void {
    const { board, incarnation, log } = this.#deps;
    const own = board.rowOf(incarnation);
    if (own === undefined || !board.isCurrent) return;
    const unreached = this.#decide(own);
    if (unreached === undefined || this.#openCalls.size > 0) this.#ticksWithoutCall = 0;
    board.update({ unreached });
    if (isUnreachable(unreached) === isUnreachable(own.unreached)) return;
    if (isUnreachable(unreached)) log.warn('address.unreachable', { address: own.address, why: unreached?.why });
    else log.info('address.reachable', { address: own.address });
  }

  /** The rows of the other registered trackers, with their node ids. */
  get #peerRows(): [string, TrackerRow][] {
    const { board } = this.#deps;
    return board.peers.flatMap(({ nodeId, incarnation }): [string, TrackerRow][] => {
      const row = board.rowOf(incarnation);
      return row === undefined ? [] : [[nodeId, row]];
    });
  }

  #decide(own: TrackerRow): Unreached {
    const { incarnation } = this.#deps;
    const peers = this.#peerRows;
    const results = (peers.length > 0 ? peers : [['itself', own] as const]).flatMap(([from, { probes }]) =>
      probes?.[incarnation] === undefined ? [] : [{ from, fault: probes[incarnation] }],
    );
    if (results.some(({ fault }) => fault === '') || this.#deps.hasWorkers()) return undefined;
    // The results are missing for a moment when the probing trackers change, or the registry has lost its data.
    if (results.length === 0) return own.unreached;
    const why = asFault(results.map(({ from, fault }) => `from ${from}, ${fault}`).join('; '));
    if (this.#openCalls.size > 0) return { state: 'doubted', why };
    const isOverdue = isUnreachable(own.unreached) || this.#ticksWithoutCall >= doubtedTicks;
    const mayMove = own.unreached?.state === 'excluded' || this.#someReachesAnother(own);
    if (mayMove && (isOverdue || own.isJoining)) return { state: 'excluded', why };
    return { state: isOverdue ? 'unreachable' : 'doubted', why };
  }

  #someReachesAnother(own: TrackerRow): boolean {
    const { peers } = this.#deps.board;
    const rows = [own, ...this.#peerRows.map(([, row]) => row)];
    return rows.some((row) =>
      peers.some(({ incarnation }) => row.probes?.[incarnation] === '' && row !== this.#deps.board.rowOf(incarnation)),
    );
  }
}

/** Whether nobody reaches the tracker, including gateways and workers. */
export function isUnreachable(unreached: Unreached): boolean {
  return unreached !== undefined && unreached.state !== 'doubted';
}
