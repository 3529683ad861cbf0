import { Random } from './random.ts';
import type { SimWorker } from './sim-worker.ts';
import type { Row } from './store/rows.ts';
import type { World } from './world.ts';

/** Checks of a blocked worker count steps of its own process, because that may be paused as well. */
const stepMs = 500;
/** Number of steps after which a blocked worker returns its tasks. */
const stepsUntilReturn = 14;

/** Whether a run was lost before, and its next loss ends it. */
export function isOnLastChance({ lostTimes, policy }: Row): boolean {
  return lostTimes > 0 && lostTimes + 1 >= policy.maxLost;
}

/** Whether a run may not share a worker with one on its last chance. */
export function isAtRisk({ lostTimes, policy }: Row): boolean {
  return lostTimes > 0 || policy.maxLost === 1 || policy.failOnLoss;
}

/** The faults that jobs cause, "a worker blocks" and "a job kills its worker", with their checks. */
export class HarmfulJobs {
  readonly #world: World;
  readonly #random: Random;
  /** Ids of the runs that kill each worker on which they are found, until the faults end. */
  readonly #deadly = new Set<string>();

  constructor(world: World) {
    this.#world = world;
    this.#random = new Random(world.settings.seed + 2_000_003);
  }

  /** Causes the faults until shortly before all faults end, so that the workers are back by then. */
  start(): void {
    const { scheduler, settings } = this.#world;
    if (scheduler.now + 1_000 >= settings.faultsUntilMs) return;
    const workers = this.#world.runningWorkers.filter(
      ({ process, leaving, blockedUntil }) =>
        process.alive && !process.paused && !leaving && blockedUntil <= scheduler.now,
    );
    if (workers.length > 0 && this.#random.chance(0.005)) this.#block(this.#random.pick(workers));
    const runs = workers.flatMap((worker) => this.#runsOf(worker));
    if (runs.length > 0 && this.#random.chance(0.02)) this.#deadly.add(this.#random.pick(runs).id);
    for (const worker of workers) this.#killIfDeadly(worker);
    scheduler.after(100, 'harmful jobs', () => this.start());
  }

  /** Returns the runs whose current attempts are at work on a worker. */
  #runsOf({ runner }: SimWorker): Row[] {
    return runner.atWork.flatMap(({ instanceId, attempt }) => {
      const row = this.#world.db.tables.byId.get(instanceId);
      return row?.state === 'EXECUTING' && row.attempts === attempt ? row : [];
    });
  }

  #killIfDeadly(worker: SimWorker): void {
    const runs = this.#runsOf(worker);
    const culprit = runs.find(({ id }) => this.#deadly.has(id));
    if (culprit === undefined) return;
    this.#world.trace(`FAULT ${culprit.id} kills ${worker.process.name}`);
    for (const run of runs)
      if (run !== culprit && (isOnLastChance(culprit) ? isAtRisk(run) : culprit.lostTimes > 0 && isOnLastChance(run)))
        this.#world.history.violate(5, `${run.id} was not kept apart from ${culprit.id}, which kills another worker`);
    this.#world.crashWorker(worker.process);
  }

  #block(worker: SimWorker): void {
    const { scheduler, settings, history } = this.#world;
    const { process, node, runner } = worker;
    const until = Math.min(scheduler.now + this.#random.between(8_000, 40_000), settings.faultsUntilMs);
    this.#world.trace(`FAULT ${process.name} blocks`);
    worker.blockedUntil = until;
    const startsBySession = new Map<object, number>();
    const arrivals = new Map<number, number>();
    const check = (step: number): void => {
      if (scheduler.now >= Math.min(until, worker.blockedUntil)) return;
      for (const { handle, key } of node.attempts.runningAttempts) {
        const arrival = arrivals.get(handle) ?? step;
        arrivals.set(handle, arrival);
        if (!runner.claims.isClaimed(handle) && step - arrival >= stepsUntilReturn)
          history.violate(18, `${process.name} is blocked and keeps ${key}, which has not begun`);
      }
      this.#checkNoStarts(worker, startsBySession, step);
      scheduler.after(stepMs, 'looks at a blocked worker', () => check(step + 1), process);
    };
    check(0);
  }

  /** Checks that a tracker starts nothing on a worker between two steps at which it knows of this block. */
  #checkNoStarts({ process }: SimWorker, startsBySession: Map<object, number>, step: number): void {
    const { runningTrackers, incarnations, history } = this.#world;
    for (const { identity, session } of runningTrackers.flatMap(({ parts }) => [...parts.directory.all()])) {
      if (incarnations.get(identity.incarnation) !== process || session === undefined) continue;
      // Any other time may be the late report of an earlier block.
      if (session.blockedMs === 0 || Math.abs(session.blockedMs - step * stepMs) > 3_000 || step < 8) continue;
      const starts = session.sent + session.reserved;
      if (starts > (startsBySession.get(session) ?? starts))
        history.violate(18, `${process.name} is known to be blocked and got a task`);
      startsBySession.set(session, starts);
    }
  }
}
