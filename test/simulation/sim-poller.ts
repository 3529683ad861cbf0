import { type CallDeps, callOwner, pollOwner } from '../../services/job-client/discover/call-owner.ts';
import { toLtsError } from '../../shared/errors/lts-error.ts';
import { mayRepeat } from '../../shared/errors/reasons.ts';
import type { Task__Output } from '../../shared/grpc/generated/lts/v1/Task.ts';
import type { ResponseOf } from '../../shared/grpc/methods.ts';
import { messageOf, type RunPlan } from './jobs.ts';
import type { Random } from './random.ts';
import { planOfStep } from './sim-workflows.ts';
import type { World } from './world.ts';

const callMs = 3_000;
const quick: RunPlan = { durationMs: 5, outcome: 'SUCCESS', retryInMs: 0, stubborn: false };

/** Starts two loops of one node in each group, beside its workers with streams. They call through the clients' hosts. */
export function startPollers(world: World): void {
  const random = world.random.fork();
  for (const group of world.groups) {
    const lease = random.pick([5_000, 20_000]);
    for (const { deps } of world.clients) void new SimPoller(world, deps, group, lease).loop();
  }
}

/** A worker that polls, with the gateway's code for its calls. Until the faults end it loses replies and drops runs. */
class SimPoller {
  readonly #world: World;
  readonly #deps: CallDeps;
  readonly #random: Random;
  readonly #node: { node_group: string; node_id: string };
  readonly #leaseMs: number;
  /** Number of the worker in the history. */
  readonly #number: number;

  constructor(world: World, deps: CallDeps, group: string, leaseMs: number) {
    this.#world = world;
    this.#deps = deps;
    this.#random = world.random.fork();
    this.#node = { node_group: group, node_id: `${group}-poller` };
    this.#leaseMs = leaseMs;
    this.#number = world.nextNumber();
  }

  async loop(): Promise<never> {
    for (;;) {
      const [maxTasks, wait] = [this.#random.int(1, 3), this.#random.pick([0, 2_000, 10_000])];
      const types = ['default', 'mail', 'report'];
      const request = { ...this.#node, types, shards: true, lease: this.#leaseMs, max_tasks: maxTasks, wait };
      const call = { name: 'TaskService/TakeTasks', request } as const;
      const reply = await this.#reply(pollOwner(this.#deps, this.#node.node_group, call, callMs, wait));
      const { tasks = [] } = (reply ?? {}) as Partial<ResponseOf<'TaskService/TakeTasks'>>;
      if (tasks.length > maxTasks) this.#world.history.violate(13, `a poll for ${maxTasks} got ${tasks.length} tasks`);
      await Promise.all(tasks.map((task) => this.#run(task)));
      if (tasks.length === 0) await this.#deps.clock.sleep(this.#random.between(50, 1_000));
    }
  }

  /** Returns the reply of a call, or undefined if it must be repeated or is lost. */
  async #reply<Reply>(call: Promise<Reply>): Promise<Reply | undefined> {
    try {
      const reply = await call;
      return this.#fails(0.05) ? undefined : reply;
    } catch (error) {
      const { reason, message } = toLtsError(error);
      // A rewind may have lost the attempt, and then its result is discarded.
      if (reason === 'INSTANCE_NOT_FOUND' && this.#world.settings.storeFault === 'rewind') return {} as Reply;
      if (!mayRepeat(reason)) this.#world.history.violate(0, `${this.#node.node_id} was refused: ${reason} ${message}`);
      return undefined;
    }
  }

  #fails(chance: number): boolean {
    return this.#world.scheduler.now < this.#world.settings.faultsUntilMs && this.#random.chance(chance);
  }

  async #run({
    instance_id: id,
    attempt,
    fencing_token: fence,
    job,
    has_parts: hasParts,
  }: Task__Output): Promise<void> {
    const { history, jobs, db } = this.#world;
    const named = { ...this.#node, instance_id: id, attempt, fencing_token: fence };
    if (job?.sharding || job?.workflow) history.violate(0, `${this.#node.node_id} got ${id}, which it cannot cut`);
    history.began(id, attempt, fence, this.#number, false);
    // The process dies, and its successor polls under the same name.
    if (this.#fails(0.03)) return;
    const plan = jobs.get(id)?.plans[attempt - 1] ?? (job?.parent?.step ? planOfStep(id) : quick);
    const worked = await this.#work(named, plan);
    // A success over the live parts of an earlier attempt would fail the run.
    const sleeps =
      worked === 'SUCCESS' && hasParts && [...db.tables.live.values()].some(({ policy }) => policy.parent === id);
    const outcome = sleeps ? 'SLEEPS' : worked;
    const message = messageOf(id, attempt, outcome, job?.parent?.step ? job.type : undefined);
    history.ended(id, attempt, outcome, this.#number, false, message);
    const end = {
      ...named,
      outcome: `ATTEMPT_OUTCOME_${outcome}`,
      message,
      delay: sleeps ? 1_000 : plan.retryInMs + 1,
    } as const;
    while ((await this.#reply(callOwner(this.#deps, 'TaskService/EndTask', end, callMs))) === undefined)
      await this.#deps.clock.sleep(300);
  }

  /** Spends the time of a run, and extends its lease meanwhile. */
  async #work(
    named: { instance_id: string; attempt: number },
    { durationMs, outcome, stubborn }: RunPlan,
  ): Promise<RunPlan['outcome'] | 'CANCELLED'> {
    const { scheduler, history } = this.#world;
    const endsAt = scheduler.now + durationMs;
    for (;;) {
      await this.#deps.clock.sleep(Math.min(endsAt - scheduler.now, 1_500));
      const sentAt = scheduler.now;
      if (sentAt >= endsAt - 2) return outcome;
      const request = { ...named, logs: [{ text: 'at work' }] };
      const { stop } = (await this.#reply(callOwner(this.#deps, 'TaskService/ExtendTask', request, callMs))) ?? {};
      if (stop === 'STOP_REASON_UNSPECIFIED') history.leases.renewed(named.instance_id, named.attempt, sentAt);
      else if (stop !== undefined && !stubborn) return 'CANCELLED';
    }
  }
}
