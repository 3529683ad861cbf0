import type { TrackerClients } from '../../services/job-client/discover/tracker-clients.ts';
import { answerOf, type UnaryCall } from '../../shared/grpc/unary-call.ts';
import { type CallDeps, callOwner } from '../../services/job-client/discover/call-owner.ts';
import { fromBytes, type PendingJob } from '../../services/job-client/submit/pending-job.ts';
import { SubmitStream } from '../../services/job-client/submit/submit-stream.ts';
import { sendBatch } from '../../services/job-client/submit/send-batch.ts';
import type { SubmitResult } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { idGenerator } from '../../shared/ids.ts';
import { ClientSchedules } from './client-schedules.ts';
import { makeJob, type SimJob } from './jobs.ts';
import { methods, unaryMethod } from './network/methods.ts';
import { NodeClock, type WallClock } from './node-clock.ts';
import type { Random } from './random.ts';
import { Process } from './scheduler.ts';
import type { SimSchedule } from './make-schedule.ts';
import { GroupMember } from './sim-receiver.ts';
import { SimRouter } from './sim-router.ts';
import type { World } from './world.ts';

const callMs = 5_000;
/** Refusals that a client may get. */
const refusals = new Set(['BACKLOG_FULL', 'TOO_MANY_CALLS', 'DISK_LOW']);

/** A JobClient that submits jobs, repeats submissions without an answer, cancels jobs and receives results. */
export class SimClient {
  readonly process: Process;
  readonly #world: World;
  readonly #clock: NodeClock;
  readonly #random: Random;
  readonly #parts: { router: SimRouter; clients: TrackerClients; clock: NodeClock };
  readonly #group: string;
  readonly #newId: (now?: number) => string;
  readonly #sent: SimJob[] = [];
  readonly #streams = new Map<string, SubmitStream>();
  readonly schedules: ClientSchedules;
  #sending = 0;

  constructor(world: World, name: string, group: string, wall: WallClock) {
    this.#world = world;
    this.#random = world.random.fork();
    this.#group = group;
    this.process = new Process(name, name);
    this.#clock = new NodeClock(world.scheduler, this.process, wall);
    this.#newId = idGenerator(this.#random.fork().fill);
    const router = new SimRouter(world.hub, world.scheduler, this.process, world.addresses);
    this.#parts = { router, clients: this.#clients(), clock: this.#clock };
    this.schedules = new ClientSchedules(
      world,
      this.#random,
      this.#parts,
      group,
      () => this.#newId(this.#clock.now()),
      (schedule) => this.#send([schedule], false),
    );
    new GroupMember(world, group, { ...this.#parts, process: this.process });
    this.#loadLater();
  }

  /** The means for calls of the library. */
  get deps(): CallDeps {
    return this.#parts;
  }

  /** Number of calls that wait for an answer or for their next try. */
  get open(): number {
    return this.#sending + this.schedules.open;
  }

  /** Submits one job for each group now. */
  probe(): void {
    for (const group of this.#world.groups) this.#submit([this.#make(group)]);
  }

  /** Submits these jobs now. */
  submit(...jobs: SimJob[]): void {
    for (const job of jobs) this.#world.jobs.set(job.id, job);
    this.#submit(jobs);
  }

  #loadLater(): void {
    const { scheduler, settings } = this.#world;
    scheduler.after(
      this.#random.between(0, 2 * settings.loadEveryMs),
      'load',
      () => {
        if (scheduler.now < settings.loadUntilMs) {
          this.#act();
          this.#loadLater();
        }
      },
      this.process,
    );
  }

  #act(): void {
    const { groups, settings } = this.#world;
    if (this.#random.chance(settings.scheduleShare)) return this.schedules.act();
    if (this.#random.chance(0.1) && this.#sent.length > 0) return this.cancel(this.#random.pick(this.#sent.slice(-20)));
    // Repeats a whole batch as if its answer had been lost.
    if (this.#random.chance(0.08) && this.#sent.length > 0)
      return this.#send(this.#sent.slice(-this.#random.int(1, 4)), false);
    const burst = this.#random.chance(0.05) ? this.#random.int(10, settings.burst) : this.#random.int(1, 3);
    this.#submit(Array.from({ length: burst }, () => this.#make(this.#random.pick(groups))));
  }

  newId(): string {
    return this.#newId(this.#clock.now());
  }

  #make(nodeGroup: string): SimJob {
    const job = makeJob(this.#random, this.newId(), nodeGroup, this.#group, this.#clock.now(), 6);
    this.#world.jobs.set(job.id, job);
    this.#sent.push(job);
    return job;
  }

  #submit(jobs: readonly SimJob[]): void {
    this.#send(jobs, false);
  }

  #send(jobs: readonly (SimJob | SimSchedule)[], late: boolean): void {
    this.#sending++;
    const sink = {
      settle: (index: number, result: SubmitResult) => this.#settle(jobs[index] as SimJob | SimSchedule, result),
    };
    const { refusals: checks } = this.#world.history;
    for (const { id } of jobs) checks.submitted(id);
    const pending = jobs.map((job, index) => fromBytes(job.bytes, sink, index, late));
    sendBatch(this.#parts, pending, callMs).then(
      ({ jobs: unsent }) => {
        this.#sending--;
        // Without a FailStore, these would be REJECTED now.
        for (const job of unsent) if (job.mayBeStored !== true) checks.refused(job.instanceId);
        if (unsent.length > 0) this.#sendLater(unsent);
      },
      (error: unknown) => this.#world.history.violate(0, `${this.process.name} could not send: ${String(error)}`),
    );
  }

  /** Sends jobs again with the same ids until they are answered, like the FailStore. */
  #sendLater(unsent: readonly PendingJob[]): void {
    this.#sending++;
    const jobs = unsent.flatMap(
      ({ instanceId }) => this.#world.jobs.get(instanceId) ?? this.#world.schedules.get(instanceId) ?? [],
    );
    this.#world.scheduler.after(
      this.#random.between(200, 3_000),
      'send again',
      () => {
        this.#sending--;
        this.#send(jobs, true);
      },
      this.process,
    );
  }

  #settle(job: SimJob | SimSchedule, result: SubmitResult): void {
    const { outcome, reason = '', message = '' } = result;
    this.#world.trace(`answer ${job.id} ${String(outcome)} ${reason}`);
    if (outcome === 'SUBMIT_OUTCOME_REJECTED') {
      if (result.may_be_stored !== true) this.#world.history.refusals.refused(job.id);
      if (!refusals.has(reason)) this.#world.history.violate(1, `${job.id} was refused: ${reason} ${message}`);
      return;
    }
    this.#world.history.answered(job.id, String(outcome), 'times' in job ? undefined : job);
  }

  cancel(job: SimJob): void {
    const byTask = this.#random.chance(0.2);
    const target = byTask ? { task_id: job.taskId } : { instance_id: job.id };
    this.#sending++;
    callOwner(this.#parts, 'JobService/CancelJob', { node_group: job.nodeGroup, ...target }, callMs).then(
      ({ outcome, instance_ids }) => {
        this.#sending--;
        this.#world.trace(`cancelled ${instance_ids.join()} ${outcome}`);
        this.#world.history.cancelAcked(instance_ids, this.#world.scheduler.now);
      },
      () => {
        this.#sending--;
      },
    );
  }

  /** The stream to an address, the same for all calls. */
  #streamTo(address: string): SubmitStream {
    let stream = this.#streams.get(address);
    const submitStream = (): unknown => this.#world.network.call(this.process, address, methods.submitStream);
    const client = { submitStream } as unknown as ConstructorParameters<typeof SubmitStream>[0];
    if (stream === undefined) this.#streams.set(address, (stream = new SubmitStream(client, this.#clock)));
    return stream;
  }

  /** The part of the gRPC clients that the library uses. */
  #clients(): TrackerClients {
    const { network } = this.#world;
    const { process } = this;
    type Answer = (error: unknown, response?: unknown) => void;
    const at = (address: string): object => ({
      submits: this.#streamTo(address),
      send: ({ name, request }: UnaryCall, deadline: number) =>
        answerOf((answer) =>
          network.unary(process, address, unaryMethod(name), request, deadline - this.#clock.now(), answer as Answer),
        ),
      feedback: { call: () => network.call(process, address, methods.watchFeedback) },
    });
    return { at, closeAll: () => undefined } as unknown as TrackerClients;
  }
}
