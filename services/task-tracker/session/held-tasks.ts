import type { ReturnedTask } from '../../../shared/grpc/generated/lts/v1/ReturnedTask.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { Attempts } from './attempts.ts';
import type { TaskClaims } from './task-claims.ts';

export interface HeldTasksDeps {
  attempts: Attempts;
  claims: TaskClaims;
  clock: Clock;
  /** Called when tasks have gone back because of their time. */
  onReturned(): void;
}

/**
 * Returns the tasks that were sent ahead and have not begun. They wait on the thread of the runners, but this one times
 * them, so that they also go back while that thread is blocked.
 *
 * A returned task is forgotten at once, because its attempt can come again. If its frame is lost, the next Inventory tells.
 */
export class HeldTasks {
  readonly #deps: HeldTasksDeps;
  /** For each frame of tasks, its last one that was sent ahead, and the monotonic time until which that may begin. */
  readonly #deadlines: { handle: number; until: number }[] = [];
  #timer: Timer | undefined;
  #returned: ReturnedTask[] = [];

  constructor(deps: HeldTasksDeps) {
    this.#deps = deps;
  }

  /** Times the tasks up to this one. */
  arrived(handle: number, withinMs: number): void {
    this.#deadlines.push({ handle, until: this.#deps.clock.monotonic() + withinMs });
    this.#timer ??= this.#checkIn(withinMs);
  }

  /** Returns a task that was not accepted. */
  refuse(task: ReturnedTask): void {
    this.#returned.push({ instance_id: task.instance_id ?? '', fencing_token: task.fencing_token ?? 0 });
  }

  /** Returns the waiting tasks up to this one. They begin in their order, so no later one can go back alone. */
  returnThrough(lastHandle: number): void {
    const { attempts, claims } = this.#deps;
    for (const handle of claims.withdraw(lastHandle)) {
      const attempt = attempts.byHandle(handle);
      if (attempt === undefined) continue;
      attempts.ended(attempt);
      attempts.forget(attempt);
      this.#returned.push({ instance_id: attempt.instanceId, fencing_token: attempt.fence });
    }
  }

  returnAll(): void {
    const last = this.#deadlines.at(-1);
    if (last !== undefined) this.returnThrough(last.handle);
  }

  /** Drops the returns that an Inventory makes needless. The tracker may send those tasks again. */
  dropUnsent(): void {
    this.#returned = [];
  }

  nextFrame(): WorkRequest | undefined {
    return this.#returned.length === 0 ? undefined : { returns: { tasks: this.#returned.splice(0) } };
  }

  close(): void {
    this.#timer?.cancel();
  }

  #checkIn(delayMs: number): Timer {
    return this.#deps.clock.after(delayMs, () => this.#check(), { unref: true, exact: true });
  }

  #check(): void {
    const { claims, clock } = this.#deps;
    const now = clock.monotonic();
    const waiting = this.#deadlines.findIndex(({ handle, until }) => until > now && !claims.isClaimed(handle));
    const lastOver = this.#deadlines.splice(0, waiting === -1 ? Infinity : waiting).at(-1);
    if (lastOver !== undefined) this.returnThrough(lastOver.handle);
    const [next] = this.#deadlines;
    this.#timer = next && this.#checkIn(next.until - now);
    if (this.#returned.length > 0) this.#deps.onReturned();
  }
}
