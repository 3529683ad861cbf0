import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../shared/time/clock.ts';
import { hostMs } from './host-clock.ts';
import { inject } from './inject.ts';
import type { Fault } from './plan.ts';
import type { Topology } from './topology.ts';
import type { WitnessTail } from './witness-tail.ts';

/** A fault that was caused. */
export interface Happened extends Fault {
  /** Milliseconds from the end of the fault until every group had started a run. Undefined until then. */
  recoveredMs?: number;
  /** Why the fault could not be caused. */
  failed?: string;
}

/** Carries out a plan and records the faults in `faults.jsonl`. */
export class FaultRunner {
  readonly happened: Happened[] = [];
  readonly #topology: Topology;
  readonly #tail: WitnessTail;
  readonly #file: string;
  readonly #begun = hostMs();

  constructor(topology: Topology, tail: WitnessTail, folder: string) {
    this.#topology = topology;
    this.#tail = tail;
    this.#file = join(folder, 'faults.jsonl');
  }

  /** Resolves when the last fault has ended and all parts work again. */
  async run(plan: readonly Fault[]): Promise<void> {
    await Promise.all(plan.map((fault) => this.#one({ ...fault })));
  }

  /** Adds a line to the log of the faults, with the time since the start. */
  write(line: object): void {
    appendFileSync(
      this.#file,
      `${JSON.stringify({ at: new Date(systemClock.now()).toISOString(), ms: Math.round(hostMs() - this.#begun), ...line })}\n`,
    );
  }

  async #one(fault: Happened): Promise<void> {
    await this.#until(fault.atMs);
    this.happened.push(fault);
    this.write({ event: 'begin', ...fault });
    try {
      const heal = await inject(this.#topology, fault);
      await this.#until(fault.atMs + fault.forMs);
      await heal();
    } catch (error) {
      fault.failed = error instanceof Error ? error.message : String(error);
    }
    const healedAt = hostMs();
    this.write({ event: 'healed', n: fault.n, kind: fault.kind, target: fault.target, failed: fault.failed });
    this.#tail.whenAllWork(healedAt, (at) => {
      fault.recoveredMs = at - healedAt;
      this.write({ event: 'recovered', n: fault.n, afterMs: fault.recoveredMs });
    });
  }

  #until(ms: number): Promise<void> {
    return systemClock.sleep(this.#begun + ms - hostMs());
  }
}
