import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../../shared/time/clock.ts';
import { type GroupLimits, pausedLimit, splitPause, type TypeLimits } from '../../store/group-limits.ts';
import { type ReachedLimit, StartGate } from './start-gate.ts';

type Declarations = ReadonlyMap<string, { limits: TypeLimits }>;

/**
 * Limits the starts of the job types of one group. For each limit, an operator's edit applies, otherwise the strictest
 * value of the connected workers. Declared limits need no storage: a job starts only on a worker that has brought its own.
 */
export class TypeGates {
  /** The gates of the types that have a limit now. */
  readonly limited = new Map<string, StartGate>();
  /** Number of ready rows when last all of them waited for the limits of their types. Only for estimates. */
  lastBacklog = 0;
  /** All gates. One outlasts its workers, so that a deployment neither restarts nor refills its rate. */
  readonly #gates = new Map<string, StartGate>();
  /** Attempts of each type that run or are being started, without those that only wait for their parts. */
  readonly #busy = new Map<string, number>();
  readonly #unusedSince: number;
  #declared: Declarations | undefined;
  #groupLimits: GroupLimits | undefined;

  /** @param unusedSince monotonic time after which no other owner has started a job of the group */
  constructor(unusedSince: number) {
    this.#unusedSince = unusedSince;
  }

  /** Applies the declarations of the workers and the limits of the group. It costs nothing if both objects are the last ones. */
  update(declared: Declarations, groupLimits: GroupLimits): void {
    if (declared === this.#declared && groupLimits === this.#groupLimits) return;
    [this.#declared, this.#groupLimits] = [declared, groupLimits];
    const edits = new Map(groupLimits.types);
    this.limited.clear();
    this.lastBacklog = 0;
    for (const type of new Set([...declared.keys(), ...edits.keys()])) {
      const [edit, ofCode] = [edits.get(type), declared.get(type)?.limits];
      const running = edit?.maxRunning ?? ofCode?.maxRunning;
      const maxRunning = edit?.isPaused ? pausedLimit(running) : running;
      const startsPerSecond = edit?.startsPerSecond ?? ofCode?.startsPerSecond;
      if (maxRunning === undefined && startsPerSecond === undefined) continue;
      const isNew = !this.#gates.has(type);
      const gate = this.#gates.getOrInsertComputed(type, () => new StartGate());
      const limits = { maxRunning, startsPerSecond, burstMs: groupLimits.burstMs };
      // A change stops the timer of the gate.
      if (!isDeepStrictEqual(limits, gate.limits)) gate.set(limits, isNew ? this.#unusedSince : undefined);
      this.limited.set(type, gate);
    }
  }

  /** Returns the limit that prevents starts of a type now. */
  reachedLimit(type: string, clock: Clock): ReachedLimit | undefined {
    const gate = this.limited.get(type);
    return gate?.reachedLimit(this.busyOf(type) - gate.starting, clock);
  }

  isPaused(type: string): boolean {
    return splitPause(this.limited.get(type)?.limits ?? {}).isPaused;
  }

  busyOf(type: string): number {
    return this.#busy.get(type) ?? 0;
  }

  count(type: string, by: 1 | -1): void {
    const busy = this.busyOf(type) + by;
    if (busy > 0) this.#busy.set(type, busy);
    else this.#busy.delete(type);
  }

  /** Stops the timers. */
  close(): void {
    for (const gate of this.#gates.values()) gate.close();
  }
}
