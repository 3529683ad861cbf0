import type { RawTask, RawWorkResponse } from '../../services/job-tracker/core/dispatch/worker-session.ts';
import { adminService } from '../../services/job-tracker/rpc/admin-service.ts';
import { feedbackService } from '../../services/job-tracker/rpc/feedback-service.ts';
import { jobService } from '../../services/job-tracker/rpc/job-service.ts';
import { scheduleService } from '../../services/job-tracker/rpc/schedule-service.ts';
import { taskService } from '../../services/job-tracker/rpc/task-service.ts';
import { workerService } from '../../services/job-tracker/rpc/worker-service.ts';
import { Tracker } from '../../services/job-tracker/tracker.ts';
import type { TrackerDeps } from '../../services/job-tracker/wire-tracker.ts';
import { createHandlers } from '../../shared/grpc/handlers.ts';
import { idGenerator } from '../../shared/ids.ts';
import type { ServerEnd } from './network/ends.ts';
import { methods, unaryMethod } from './network/methods.ts';
import type { Serve } from './network/network.ts';
import { NodeClock, type WallClock } from './node-clock.ts';
import { Process } from './scheduler.ts';
import { sessionMs, SimRegistry } from './sim-registry.ts';
import { FaultyLane } from './store/faulty-lane.ts';
import { MemoryStore } from './store/memory-store.ts';
import type { World } from './world.ts';
import { version } from '../../shared/version.ts';
import type { LtsError } from '../../shared/errors/lts-error.ts';
import type { MemoryDatabase } from './store/memory-database.ts';

type PollReply = (error: unknown, response?: { tasks: RawTask[] }) => void;

/** Wrong settings of a tracker. */
export interface Mistakes {
  /** Its store, in place of the cluster's. */
  db?: MemoryDatabase;
  /** The address that it tells the others, in place of the one on which it listens. */
  advertised?: string;
}

/** One process of a JobTracker: the whole tracker with its adapters, on the ports of the simulation. */
export class SimTracker {
  readonly process: Process;
  readonly tracker: Tracker;
  readonly registry: SimRegistry;
  readonly lane: FaultyLane;
  leaving = false;
  /** The error that has ended it. */
  failure: LtsError | undefined;
  readonly #world: World;

  constructor(world: World, nodeId: string, address: string, wall: WallClock, mistakes: Mistakes = {}) {
    const { db = world.db, advertised = address } = mistakes;
    const { scheduler, settings, random } = world;
    this.#world = world;
    const incarnation = world.newId();
    this.process = new Process(`${nodeId}#${world.nextNumber()}`, nodeId);
    const clock = new NodeClock(scheduler, this.process, wall);
    const log = world.logger(this.process);
    this.registry = new SimRegistry(world.hub, scheduler, this.process);
    this.lane = new FaultyLane(scheduler, this.process, settings.storeDeadlineMs, (statement) =>
      world.asCommitter(this.process.name, statement),
    );
    const store = new MemoryStore(db, db, this.lane, () =>
      settings.storeHasClock ? world.storeWall.now() - clock.now() : 0,
    );
    const newId = idGenerator(random.fork().fill);
    this.tracker = new Tracker({
      sendNotice: (channel, notice) => world.sendNotice(channel, notice, this),
      consoleUrl: () => 'https://lts.example.com/',
      config: {
        cluster: 'sim',
        partitions: world.db.partitions,
        grace: settings.graceMs,
        pingInterval: 2_000,
        backlogLimit: settings.backlogLimit,
        maxParts: 1_000,
        stallAfter: 600_000,
        readyInMemory: 64,
        retention: 7 * 86_400_000,
        retentionSize: undefined,
        auditRetention: 86_400_000,
        diskReserve: 0,
        sessionTimeout: sessionMs,
        worthSending: settings.worthSending,
        minStartRate: settings.minStartRate,
        fewRows: settings.fewRows,
      },
      store,
      registry: this.registry,
      alone: false,
      spread: world.db.partitions > 1,
      incarnation,
      clock,
      newId,
      log,
      probeAddress: (target) => world.network.probe(this.process, target),
      onFailed: (error) => {
        this.failure = error;
        if (db === world.db) world.history.violate(0, `${this.process.name} failed: ${error.message}`);
        else this.crash(false);
      },
    });
    world.network.listen(address, { process: this.process, methods: this.#serve(clock, log) });
    this.tracker.start({
      kind: 'job-tracker',
      nodeId,
      incarnation,
      nodeGroup: '',
      address: advertised,
      version,
      startedAt: clock.now(),
    });
  }

  get parts(): TrackerDeps {
    return this.tracker.deps;
  }

  /** Kills the process. */
  crash(silently: boolean): void {
    this.lane.breakDown('the owner has died');
    this.#end(silently);
    this.registry.abandon();
  }

  /** Stops the process gracefully. */
  async leave(): Promise<void> {
    this.leaving = true;
    await this.tracker.handOver();
    this.tracker.stopTaking();
    await Promise.race([
      this.tracker.flushed(),
      new Promise<void>((resolve) => this.#world.scheduler.after(1_000, 'flush deadline', resolve, this.process)),
    ]);
    await this.tracker.leave();
    await this.registry.close();
    this.#end(false);
  }

  #end(silently: boolean): void {
    this.#world.scheduler.kill(this.process);
    this.#world.network.killed(this.process, silently);
  }

  /** Records when each task is written. */
  #watchTasks(call: ServerEnd, serve: (call: ServerEnd) => void): void {
    call.onWrite = (frame) => {
      const { tasks } = (frame as RawWorkResponse).tasks ?? { tasks: [] };
      for (const { instance_id: id = '', attempt = 0, fencing_token, epoch } of tasks) {
        this.#world.history.taskSent(
          { id, attempt, fence: Number(fencing_token) },
          Number(epoch),
          this.#world.scheduler.now,
        );
      }
    };
    serve(call);
  }

  /** Records the tasks of a poll's reply. */
  #watchPoll(serve: (call: unknown, reply: PollReply) => void): (call: unknown, reply: PollReply) => void {
    const { history, scheduler, settings } = this.#world;
    return (call, reply) =>
      serve(call, (error, response) => {
        for (const { instance_id: id = '', attempt = 0, fencing_token: fence, epoch } of response?.tasks ?? []) {
          history.taskSent({ id, attempt, fence: Number(fence) }, Number(epoch), scheduler.now);
          // A store that has lost an attempt gives its number again, with another token.
          const name = settings.storeFault === 'rewind' ? `${id} with the token ${Number(fence)}` : undefined;
          history.leases.handedOut(id, attempt, scheduler.now, name);
        }
        reply(error, response);
      });
  }

  #serve(clock: NodeClock, log: ReturnType<World['logger']>): Map<string, Serve> {
    const handlers = createHandlers(log);
    const all = { ...this.parts, clock, log };
    const work = workerService(handlers, all);
    const feedback = feedbackService(handlers, all);
    const jobs = jobService(handlers, this.parts);
    const schedules = scheduleService(handlers, all);
    const admin = adminService(handlers, this.parts);
    const tasks = taskService(handlers, this.parts);
    return new Map<string, Serve>([
      [unaryMethod('TaskService/TakeTasks').path, { unary: this.#watchPoll(tasks['TakeTasks'] as never) }],
      [unaryMethod('TaskService/ExtendTask').path, { unary: tasks['ExtendTask'] as never }],
      [unaryMethod('TaskService/EndTask').path, { unary: tasks['EndTask'] as never }],
      [methods.work.path, { duplex: ((call: ServerEnd) => this.#watchTasks(call, work['Work'] as never)) as never }],
      [methods.watchFeedback.path, { duplex: feedback['WatchFeedback'] as never }],
      [methods.submitJobs.path, { unary: jobs['SubmitJobs'] as never }],
      [methods.submitStream.path, { duplex: jobs['SubmitStream'] as never }],
      [methods.cancelJob.path, { unary: jobs['CancelJob'] as never }],
      [unaryMethod('JobService/SignalJob').path, { unary: jobs['SignalJob'] as never }],
      [unaryMethod('JobService/ReadBatch').path, { unary: jobs['ReadBatch'] as never }],
      [unaryMethod('JobService/PlaceShards').path, { unary: jobs['PlaceShards'] as never }],
      [unaryMethod('JobService/ChangeWorkflow').path, { unary: jobs['ChangeWorkflow'] as never }],
      [unaryMethod('ScheduleService/ApplyDefinitions').path, { unary: schedules['ApplyDefinitions'] as never }],
      [unaryMethod('ScheduleService/ListAppliedGroups').path, { unary: schedules['ListAppliedGroups'] as never }],
      [methods.getInstance.path, { unary: admin['GetInstance'] as never }],
      [methods.listInstances.path, { unary: admin['ListInstances'] as never }],
      [methods.listNodes.path, { unary: admin['ListNodes'] as never }],
      ...(['SuspendSchedule', 'ResumeSchedule', 'DeleteSchedule', 'TriggerSchedule'] as const).map(
        (name): [string, Serve] => [
          methods[`${name.charAt(0).toLowerCase()}${name.slice(1)}` as 'suspendSchedule'].path,
          { unary: schedules[name] as never },
        ],
      ),
    ]);
  }
}
