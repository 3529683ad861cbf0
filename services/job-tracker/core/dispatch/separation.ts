import type { Clock } from '../../../../shared/time/clock.ts';
import type { LossRisk } from '../queue/loss-risk.ts';
import type { Execution } from '../queue/owned-groups.ts';
import type { Worker } from './worker.ts';

/** Maximum time for which an attempt keeps other runs from its worker. */
export const maxSeparationMs = 600_000;

/**
 * Keeps runs that were lost together apart, so that only the one that crashes its workers uses up `max_lost`.
 *
 * A run on its last chance shares its process with no other run that has a risk (`queue/loss-risk.ts`), and a fragile
 * run does not join one that was lost before. That one avoids fragile runs, but does not wait for them to end. All
 * other runs mix freely, so a first loss is recovered at full speed, and
 * fresh jobs keep the slots busy: a crash costs them one loss. Risks follow from stored fields, so a new owner knows them.
 *
 * Nothing waits forever. A waiting run on its last chance claims a worker, which then gets no later run with a risk. An
 * attempt gives way once it only waits for its parts or has run for `maxSeparationMs`. If a run that was lost before then
 * joins it, its own loss is not counted (`WorkerExecutions.wasJoined`).
 */
export class Separation {
  readonly #workers: ReadonlySet<Worker>;
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** Starts with a risk that are being committed. */
  readonly #starting = new WeakMap<Worker, { all: number; lostBefore: number; lastChance: number }>();
  /** The id of the waiting run for which a worker is kept. */
  readonly #claims = new Map<Worker, string>();
  /** The workers that poll, by node id. One process is several workers if its polls differ. */
  #pollers = new Map<string, Worker[]>();

  constructor(workers: ReadonlySet<Worker>, clock: Pick<Clock, 'monotonic'>) {
    this.#workers = workers;
    this.#clock = clock;
  }

  /** Handles a change of the workers. */
  changed(): void {
    this.#pollers = new Map();
    for (const worker of this.#workers)
      if (worker.polls) this.#pollers.set(worker.identity.nodeId, [...this.#processOf(worker), worker]);
  }

  /** Whether a run may start on the worker. */
  allows(risk: LossRisk, worker: Worker): boolean {
    return !this.#isTaken(risk, worker) && this.obstacles(risk, worker).length === 0;
  }

  /** Whether a run may start on the worker without an attempt giving way, and without danger to a fragile one. */
  isClear(risk: LossRisk, worker: Worker): boolean {
    const isSafe = (each: Worker): boolean =>
      rivalsOn(each, risk).size === 0 && (risk === 'fragile' || each.executions.fragile.size === 0);
    return !this.#isTaken(risk, worker) && this.#processOf(worker).every(isSafe);
  }

  /** Returns the attempts that keep a run from the worker. */
  obstacles(risk: LossRisk, worker: Worker): Execution[] {
    const now = this.#clock.monotonic();
    return this.#processOf(worker)
      .flatMap((each) => [...rivalsOn(each, risk)])
      .filter(({ waitsForParts, knownSince = now }) => !waitsForParts && now - knownSince < maxSeparationMs);
  }

  /** Counts a start that is being committed. Returns the callback for the end of the commit. */
  begin(risk: LossRisk, worker: Worker): () => void {
    const starting = this.#starting.getOrInsert(worker, { all: 0, lostBefore: 0, lastChance: 0 });
    const count = (by: 1 | -1): void => {
      starting.all += by;
      if (risk !== 'fragile') starting.lostBefore += by;
      if (risk === 'lastChance') starting.lastChance += by;
    };
    count(1);
    return () => count(-1);
  }

  /** Lets a run on its last chance claim the worker with the fewest obstacles, of those that have any. */
  claim(runId: string, workers: readonly Worker[]): void {
    let best: { worker: Worker; count: number } | undefined;
    for (const worker of workers) {
      const count = this.obstacles('lastChance', worker).length + (this.#starting.get(worker)?.all ?? 0);
      if (count > 0 && count < (best?.count ?? Infinity)) best = { worker, count };
    }
    for (const worker of best === undefined ? [] : this.#processOf(best.worker)) this.#claims.set(worker, runId);
  }

  /** Returns the id of the run that has claimed the worker. */
  claimOn(worker: Worker): string | undefined {
    return this.#claims.get(worker);
  }

  dropClaims(): void {
    if (this.#claims.size > 0) this.#claims.clear();
  }

  /** Whether a claim, or a start that is being committed, keeps a run from the worker. */
  #isTaken(risk: LossRisk, worker: Worker): boolean {
    const rivals = risk === 'lastChance' ? 'all' : risk === 'fragile' ? 'lostBefore' : 'lastChance';
    return (
      this.#claims.has(worker) || this.#processOf(worker).some((each) => (this.#starting.get(each)?.[rivals] ?? 0) > 0)
    );
  }

  #processOf(worker: Worker): readonly Worker[] {
    return worker.polls ? (this.#pollers.get(worker.identity.nodeId) ?? []) : [worker];
  }
}

function rivalsOn({ executions }: Worker, risk: LossRisk): ReadonlySet<Execution> {
  if (risk === 'fragile') return executions.lostBefore;
  return risk === 'lastChance' ? executions.atRisk : executions.onLastChance;
}
