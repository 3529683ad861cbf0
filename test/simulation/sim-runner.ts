import { SlotQueue } from '../../services/task-tracker/run/slot-queue.ts';
import { EndedBatchWriter } from '../../services/task-tracker/report/ended-batch.ts';
import type { AbortReason, ToMain, ToStream } from '../../services/task-tracker/session/messages.ts';
import { readTasks } from '../../services/task-tracker/session/task-batch.ts';
import { TaskClaims } from '../../services/task-tracker/session/task-claims.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { TaskFacts } from '../../services/task-tracker/run/run.ts';
import type { NodeClock } from './node-clock.ts';
import { messageOf, type RunPlan } from './jobs.ts';
import type { Job__Output } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { StepNews } from '../../services/task-tracker/parts/step-news.ts';
import { endWait } from '../../services/task-tracker/run/end-wait.ts';
import { Outcome } from '../../services/task-tracker/run/outcome.ts';
import { runSharded } from './sim-shards.ts';
import { planOfStep, runSimulated } from './sim-workflows.ts';
import { partCount, runParts } from './sim-parts.ts';
import type { Process, Scheduled } from './scheduler.ts';
import type { World } from './world.ts';

interface Run {
  facts: TaskFacts;
  plan: RunPlan;
  startedAt: number;
  end: Scheduled;
  /** Whether it waits for parts, without a slot. */
  waits: boolean;
  /** Stops the code of the library that runs its parts, shards or steps. */
  stop: AbortController;
}

const later: RunPlan = { durationMs: 5, outcome: 'SUCCESS', retryInMs: 0, stubborn: false };

/** The thread of a worker that runs tasks. It spends virtual time, records starts and ends, and reports results. */
export class SimRunner {
  readonly claims = new TaskClaims();
  readonly #queue: SlotQueue<{ facts: TaskFacts; job: Buffer }>;
  readonly #world: World;
  readonly #process: Process;
  readonly #clock: NodeClock;
  /** Number of the worker process in the history. */
  readonly #number: number;
  readonly #send: (message: ToStream) => void;
  readonly #ownerOf: () => string | undefined;
  readonly #runs = new Map<number, Run>();
  readonly #news = new StepNews();
  readonly #hadUntil = new Map<number, number>();

  /** @param ownerOf the address of the owner of its group */
  constructor(
    world: World,
    process: Process,
    clock: NodeClock,
    { number, slots }: { number: number; slots: number },
    send: (message: ToStream) => void,
    ownerOf: () => string | undefined,
  ) {
    this.#ownerOf = ownerOf;
    this.#queue = new SlotQueue(slots, this.claims);
    this.#world = world;
    this.#process = process;
    this.#clock = clock;
    this.#number = number;
    this.#send = send;
  }

  get running(): number {
    return this.#runs.size;
  }

  /** The runs that do not wait for parts. */
  get atWork(): TaskFacts[] {
    return [...this.#runs.values()].flatMap(({ waits, facts }) => (waits ? [] : facts));
  }

  /** When one of at least this number of runs last ended, in virtual milliseconds. */
  hadUntil(runs: number): number {
    return this.#hadUntil.get(runs) ?? Number.NEGATIVE_INFINITY;
  }

  take(message: ToMain): void {
    if (message.kind === 'tasks') {
      readTasks(message.tasks, (facts, job) => this.#queue.add({ facts, job }));
      this.#fillSlots();
    } else if (message.kind === 'abort') this.#abort(message.handles, message.why);
    else if (message.kind === 'steps') this.#news.take(message.steps);
    else if (message.kind === 'connected') this.#news.requestPoll();
    else if (message.kind === 'pulse') this.#send({ kind: 'alive' });
    else if (message.kind === 'fatal')
      this.#world.history.violate(0, `${this.#process.name} was asked to end: ${message.message}`);
  }

  #fillSlots(): void {
    for (let task = this.#queue.take(); task !== undefined; task = this.#queue.take())
      this.#begin(task.facts, task.job);
  }

  #freeSlot(handle: number): void {
    this.#queue.free(handle);
    this.#fillSlots();
  }

  #begin(facts: TaskFacts, bytes: Buffer): void {
    const { handle, instanceId, attempt, fencingToken } = facts;
    const job = decodeJob(bytes);
    const schedule = this.#world.scheduleHistory.madeBy.get(instanceId);
    if (job.instance_id !== instanceId && job.instance_id !== schedule?.id && !job.parent)
      this.#world.history.violate(2, `${this.#process.name} got the job of ${job.instance_id} as ${instanceId}`);
    const isCut = job.sharding !== null || job.workflow !== null;
    const parts = job.parent || isCut || this.#world.jobs.get(instanceId)?.hasNoParts ? 0 : partCount(instanceId);
    const waits = parts > 0 || isCut;
    this.#world.history.began(instanceId, attempt, fencingToken, this.#number, waits);
    const row = this.#world.db.tables.byId.get(instanceId);
    if (row !== undefined) this.#world.scheduleHistory.began(row, attempt, this.#process);
    const ofRun =
      attempt <= 2
        ? schedule?.plans[(Math.trunc(facts.scheduledTime / 100) + attempt) % schedule.plans.length]
        : undefined;
    const plan =
      this.#planBySignals(facts, job) ??
      this.#world.jobs.get(instanceId)?.plans[attempt - 1] ??
      ofRun ??
      (job.parent?.step ? planOfStep(instanceId) : later);
    const startedAt = this.#clock.now();
    if (job.execution_timeout && !job.sharding)
      this.#send({ kind: 'begun', run: { handle, startedAt, limitMs: job.execution_timeout } });
    const end = this.#world.scheduler.after(
      plan.durationMs,
      `run ${instanceId}/${attempt} ends`,
      () => (plan.kills ? this.#world.crashWorker(this.#process) : this.#end(handle, plan.outcome)),
      this.#process,
    );
    // One that waits on after a cancel would wait for parts that are never added.
    const stubborn = plan.stubborn && !waits;
    const run: Run = { facts, plan: { ...plan, stubborn }, startedAt, end, waits, stop: new AbortController() };
    this.#runs.set(handle, run);
    if (!waits) return;
    end.cancel();
    if (!job.workflow) this.#send({ kind: 'addsParts', handle });
    this.#runParts(run, job);
  }

  /** Returns the plan of a wait, or of a job that sleeps until a signal. */
  #planBySignals({ instanceId, state }: TaskFacts, job: Job__Output): RunPlan | undefined {
    const signals = state?.signals ?? {};
    if (job.wait) {
      const { outcome, message } =
        job.known_result === undefined ? endWait(job, signals) : Outcome.success(job.known_result);
      return { ...later, outcome: outcome === 'ATTEMPT_OUTCOME_SUCCESS' ? 'SUCCESS' : 'FAILED', message };
    }
    const name = this.#world.jobs.get(instanceId)?.awaits;
    if (name === undefined) return undefined;
    const message = signals[name];
    return {
      ...later,
      durationMs: 20,
      ...(message === undefined ? { outcome: 'SLEEPS', retryInMs: 3_600_000 } : { message }),
    };
  }

  /** Runs the parts, the shards or the steps of a job. */
  #runParts({ facts, plan, stop }: Run, job: Job__Output): void {
    const { handle } = facts;
    const around = {
      ...{ world: this.#world, process: this.#process, clock: this.#clock, news: this.#news },
      ownerOf: this.#ownerOf,
    };
    const onWaiting = (): void => {
      this.#send({ kind: 'waits', handle, canHandOver: true });
      this.#freeSlot(handle);
    };
    const run = async (): Promise<RunPlan['outcome']> => {
      if (!job.workflow && !job.sharding)
        return runParts(around, facts, job, stop.signal, onWaiting).then(() => plan.outcome);
      const succeeded = await (job.workflow ? runSimulated : runSharded)(around, facts, job, stop.signal, onWaiting);
      return succeeded ? 'SUCCESS' : 'FAILED';
    };
    run().then(
      (outcome) => this.#end(handle, outcome),
      () => stop.signal.aborted || this.#end(handle, 'EXCEPTION'),
    );
  }

  #abort(handles: readonly number[], why: AbortReason): void {
    for (const handle of handles) {
      const run = this.#runs.get(handle);
      if (run === undefined || run.plan.stubborn) continue;
      run.end.cancel();
      run.stop.abort();
      const outcome = why === 'cancelled' ? 'CANCELLED' : why === 'timeout' ? 'EXCEPTION' : 'INTERRUPTED';
      run.end = this.#world.scheduler.after(
        this.#world.scheduler.random.tail(20, 500),
        'run stops',
        () => this.#end(handle, outcome),
        this.#process,
      );
    }
  }

  #end(handle: number, outcome: RunPlan['outcome'] | 'CANCELLED' | 'INTERRUPTED'): void {
    const run = this.#runs.get(handle);
    if (run === undefined) return;
    this.#hadUntil.set(this.#runs.size, this.#world.scheduler.now);
    this.#runs.delete(handle);
    const { facts, plan, startedAt } = run;
    const endedAt = this.#clock.now();
    const row = this.#world.db.tables.byId.get(facts.instanceId);
    if (row !== undefined) this.#world.scheduleHistory.ended(row, facts.attempt);
    const message = plan.message ?? messageOf(facts.instanceId, facts.attempt, outcome, row?.policy.step && row.type);
    this.#world.history.ended(facts.instanceId, facts.attempt, outcome, this.#number, run.waits, message);
    const ended = new EndedBatchWriter();
    ended.add({
      handle,
      startedAt,
      endedAt,
      outcome: `ATTEMPT_OUTCOME_${outcome}`,
      message,
      truncated: false,
      retryAt: outcome === 'SLEEPS' || (outcome === 'LATER' && plan.retryInMs > 1_000) ? endedAt + plan.retryInMs : 0,
    });
    const line = { handle, at: endedAt, level: 'LOG_LEVEL_INFO' as const, text: 'done', truncated: false };
    this.#send({
      kind: 'report',
      ended: ended.finish(),
      lines: facts.attempt <= 2 ? [line] : undefined,
      progress: undefined,
    });
    this.#freeSlot(handle);
  }
}
