import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Attempt, Attempts } from './attempts.ts';
import type { TaskClaims } from './task-claims.ts';

/** Time for which a blocked thread may begin no task before the waiting ones go back. */
const returnAfterMs = 3_000;
/** Factor by which the free slots grow with each timely answer, after tasks have gone back. */
const slotGrowth = 4;

export interface BlockedRunnersDeps {
  attempts: Attempts;
  claims: TaskClaims;
  workThreads: number;
  /** Returns the number of occupied slots. */
  busy(): number;
  /** Tells the tracker that the thread is blocked, or answers again. */
  announce(): void;
  /** Reports attempts that will never begin here. */
  giveBack(attempts: readonly Attempt[]): void;
  clock: Clock;
  log: Logger;
}

/**
 * Keeps work away from a blocked thread of the runners. The worker grants no slots, and returns the tasks that have not
 * begun. Afterwards its slots come back in steps: if each job blocks, a full set would go back again with every job.
 */
export class BlockedRunners {
  readonly #deps: BlockedRunnersDeps;
  /** Set while the thread is blocked: the position of the claims, and the monotonic time since which it has stood. */
  #stall: { position: number; since: number } | undefined;
  /** Free slots that the last answer has allowed. */
  #freeSlots: number;
  #slots: number;

  constructor(deps: BlockedRunnersDeps) {
    this.#deps = deps;
    this.#freeSlots = this.#slots = deps.workThreads;
  }

  /** Number of slots that the worker may fill now. */
  get slots(): number {
    return this.#slots;
  }

  /** Called periodically while the thread is blocked. */
  blocked(): void {
    const { attempts, claims, clock, log } = this.#deps;
    const [position, now] = [claims.position, clock.monotonic()];
    this.#slots = 0;
    if (this.#stall === undefined) this.#deps.announce();
    if (this.#stall?.position !== position) this.#stall = { position, since: now };
    if (now - this.#stall.since < returnAfterMs) return;
    const withdrawn = claims.withdraw(attempts.lastHandle).flatMap((handle) => attempts.byHandle(handle) ?? []);
    if (withdrawn.length === 0) return;
    this.#stall.position = claims.position;
    this.#freeSlots = 0;
    log.warn('runner.blocked', { what: 'tasks that had not begun were returned', tasks: withdrawn.length });
    this.#deps.giveBack(withdrawn);
  }

  /** Called when the thread has answered. */
  answered(wasBlocked: boolean): void {
    const { workThreads } = this.#deps;
    this.#stall = undefined;
    if (this.#freeSlots < workThreads) this.#freeSlots = wasBlocked ? 1 : this.#freeSlots * slotGrowth;
    this.#slots = Math.min(workThreads, this.#deps.busy() + this.#freeSlots);
    if (wasBlocked) this.#deps.announce();
  }
}
