import type { LineStore } from '../../services/task-tracker/report/line-store.ts';
import type { ResultStore } from '../../services/task-tracker/report/result-store.ts';
import { leave } from '../../services/task-tracker/session/leave.ts';
import type { ToMain, ToStream } from '../../services/task-tracker/session/messages.ts';
import type { WorkCall } from '../../services/task-tracker/session/work-call.ts';
import { WorkerNode } from '../../services/task-tracker/session/worker-node.ts';
import type { TaskResult } from '../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { Mastership } from '../../shared/master/master-lease.ts';
import { methods } from './network/methods.ts';
import { NodeClock, type WallClock } from './node-clock.ts';
import { offerOf, tagsOf } from './placements.ts';
import { Process, Queue } from './scheduler.ts';
import { SimRouter } from './sim-router.ts';
import { SimRunner } from './sim-runner.ts';
import type { World } from './world.ts';

/** Data on the disk of a worker, which stays when its process dies. */
export class WorkerDisk {
  readonly results = new Map<string, TaskResult>();
  /** Ended processes that had this disk. */
  readonly incarnations: string[] = [];
}

/** Identity of a worker, over its restarts. */
export interface WorkerPlace {
  nodeId: string;
  nodeGroup: string;
  types: string[];
  workThreads: number;
  disk: WorkerDisk;
  wall: WallClock;
}

/** One process of a TaskTracker: the whole stream thread, beside a simulated thread for its runs. */
export class SimWorker {
  readonly process: Process;
  readonly place: WorkerPlace;
  readonly node: WorkerNode;
  readonly runner: SimRunner;
  leaving = false;
  /** Until then the thread that runs tasks receives nothing. */
  blockedUntil = 0;
  readonly #world: World;
  readonly #clock: NodeClock;
  readonly #router: SimRouter;
  readonly #incarnation: string;
  readonly #toMainQueue: Queue;

  constructor(world: World, place: WorkerPlace) {
    const { scheduler, history } = world;
    this.#world = world;
    this.place = place;
    const number = world.nextNumber();
    this.#incarnation = world.newId();
    this.process = new Process(`${place.nodeId}#${number}`, place.nodeId);
    world.incarnations.set(this.#incarnation, this.process);
    this.#clock = new NodeClock(scheduler, this.process, place.wall);
    this.#router = new SimRouter(world.hub, scheduler, this.process, world.addresses);
    this.#toMainQueue = new Queue(scheduler);
    const toStream = new Queue(scheduler);
    history.record({ kind: 'worker', pid: number, workThreads: place.workThreads });
    const send = (message: ToStream): unknown =>
      toStream.after(
        scheduler.random.next(),
        `to stream ${message.kind}`,
        () => {
          this.node.take(message);
          this.node.pump();
        },
        this.process,
      );
    const ownerOf = (): string | undefined => this.#router.ownerOf(place.nodeGroup);
    this.runner = new SimRunner(world, this.process, this.#clock, { number, slots: place.workThreads }, send, ownerOf);
    this.node = new WorkerNode({
      hello: {
        node_id: place.nodeId,
        incarnation: this.#incarnation,
        node_group: place.nodeGroup,
        types: place.types,
        tags: [...tagsOf(place.nodeId), 'lts.can:period'],
        resources: offerOf(place.nodeGroup, place.nodeId),
        work_threads: place.workThreads,
        shards: true,
        workflows: true,
        host: place.nodeId,
        pid: number,
        version: 'sim',
      },
      predecessors: () => place.disk.incarnations,
      owners: this.#router,
      results: resultsOn(place.disk),
      lines: linesInMemory(),
      claims: this.runner.claims,
      open: (address) => this.#open(address),
      post: (message) => this.#toMain(message),
      clock: this.#clock,
      log: world.logger(this.process),
    });
  }

  /** Kills the process. The data on its disk stays. */
  crash(silently: boolean): void {
    this.#end(silently);
  }

  async leave(): Promise<void> {
    this.leaving = true;
    await leave(this.node, { graceMs: 2_000, deliverMs: 5_000 }, this.#clock);
    this.#end(false);
  }

  #end(silently: boolean): void {
    this.#router.close();
    this.place.disk.incarnations.push(this.#incarnation);
    this.#world.scheduler.kill(this.process);
    this.#world.network.killed(this.process, silently);
  }

  #toMain(message: ToMain): void {
    const { scheduler } = this.#world;
    if (message.kind === 'master') this.#master(message.mastership);
    this.#toMainQueue.after(
      Math.max(scheduler.random.next(), this.blockedUntil - scheduler.now),
      `to main ${message.kind}`,
      () => this.runner.take(message),
      this.process,
    );
  }

  /** Checks that tokens only grow and each belongs to one node. */
  #master({ master, token }: Mastership): void {
    const { nodeGroup } = this.place;
    this.#world.trace(`${this.process.name} master ${master} under ${token}`);
    if (!master) return;
    this.#world.history.master(nodeGroup, token, this.#incarnation);
    this.#world.checkMasters(nodeGroup);
  }

  #open(address: string): WorkCall {
    const stream = this.#world.network.call(this.process, address, methods.work);
    return { stream: stream as unknown as WorkCall['stream'], close: () => stream.cancel() };
  }
}

function resultsOn({ results }: WorkerDisk): ResultStore {
  const keyOf = ({ instance_id, attempt, incarnation }: TaskResult): string =>
    `${instance_id}/${attempt}/${incarnation}`;
  return {
    keep: (some) => {
      for (const result of some) results.set(keyOf(result), structuredClone(result));
      return true;
    },
    forget: (some) => {
      for (const result of some) results.delete(keyOf(result));
    },
    load: () => [...results.values()],
  };
}

/** Drops all log lines, because the simulation does not check them. */
function linesInMemory(): LineStore {
  return {
    keep: () => true,
    next: () => undefined,
    rewind: () => undefined,
    forget: () => undefined,
    takeStored: () => undefined,
  };
}
