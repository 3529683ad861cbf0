import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, status } from '@grpc/grpc-js';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker, type TaskTrackerOptions } from '../../../services/task-tracker/index.ts';
// A worker loads this at its first call. The played time would not wait for that read from the disk.
import '../../../services/task-tracker/parts/save-frames.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { InProcessServer } from '../../../shared/grpc/in-process-server.ts';
import { type InProcessPeer, inProcessPeers } from '../../../shared/grpc/in-process.ts';
import { newId } from '../../../shared/ids.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { TestClock } from '../../../shared/time/test-clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { type PlayedTracker, type Site, startPlayedTracker } from './played-tracker.ts';
import { EarlyErasure } from '../../../services/job-tracker/features/erasure/early-erasure.ts';

export const minuteMs = 60_000;
/** The time at which each stage begins: a second before a year does. */
export const startTime: number = Date.UTC(2091, 0) - 1_000;

/** Rounds without a commit after which nothing is on its way. */
const quietRounds = 3;
const work = methodNamed('WorkerService/Work');

/** The process of a worker, as its runners see it. */
export interface Host {
  /** Takes played time. Resolves with false if the process was killed meanwhile. */
  spend(ms: number): Promise<boolean>;
}

export interface PlayedWorker {
  group: string;
  node: TaskTracker;
  isKilled: boolean;
  /** Functions that end the calls of `spend` early. */
  spending: Set<() => void>;
  stream?: ReturnType<InProcessPeer['createCall']>;
}

/** A real tracker, client and workers in played time. Tracker and workers can be stopped and started. */
export class Stage {
  readonly client: JobClient;
  readonly clock: TestClock;
  readonly #site: Site;
  readonly #workers: PlayedWorker[] = [];
  #running: PlayedTracker;

  private constructor(site: Site, running: PlayedTracker) {
    [this.#site, this.#running, this.clock] = [site, running, site.clock];
    this.#listen();
    this.client = new JobClient({ trackers: [site.address], nodeGroup: 'app', submitTimeout: 300_000, log });
  }

  static async start(postgresUrl?: string): Promise<Stage> {
    const [clock, dataDir] = [new TestClock(startTime), mkdtempSync(join(tmpdir(), 'lts-ledger-'))];
    const { address } = new InProcessServer(clock);
    const site: Site = { clock, address, dataDir, postgresUrl, pending: new Set(), commits: 0, rowsRead: 0 };
    return new Stage(site, await startPlayedTracker(site));
  }

  get rowsRead(): number {
    return this.#site.rowsRead;
  }

  get view(): PlayedTracker['tracker']['deps']['view'] {
    return this.#running.tracker.deps.view;
  }

  get dataDir(): string {
    return this.#site.dataDir;
  }

  get address(): string {
    return this.#site.address;
  }

  async startWorker(
    group: string,
    optionsOf: (host: Host) => Partial<TaskTrackerOptions> & Pick<TaskTrackerOptions, 'runners'>,
  ): Promise<PlayedWorker> {
    const spend = (ms: number): Promise<boolean> =>
      new Promise((resolve) => {
        const end = (): void => {
          timer.cancel();
          worker.spending.delete(end);
          resolve(!worker.isKilled);
        };
        const timer = this.clock.after(ms, end, { exact: true });
        worker.spending.add(end);
      });
    const usual = { trackers: [this.#site.address], nodeId: `w${this.#workers.length}`, workThreads: 100, log };
    const node = new TaskTracker({ ...usual, nodeGroup: group, dataDir: false, ...optionsOf({ spend }) });
    const worker: PlayedWorker = { group, node, isKilled: false, spending: new Set() };
    this.#workers.push(worker);
    await this.during(node.start().then(() => node.connected));
    return worker;
  }

  /** Stops a worker with a grace time that all its runners meet. They go on in played time. */
  async stop({ node }: PlayedWorker): Promise<void> {
    void node.drain(3_600_000);
    await this.settle();
  }

  /** Stops a worker without a grace time. Its runners get the abort, and then end what they are doing at once. */
  async abort({ node, spending }: PlayedWorker): Promise<void> {
    const drained = node.drain(0);
    await this.settle();
    await this.during(drained, () => spending.forEach((end) => end()));
  }

  /** Kills a worker. After `meanwhile`, a successor that has no results of it tells the tracker so. */
  async kill(worker: PlayedWorker, meanwhile?: () => Promise<void>): Promise<void> {
    const { group, node } = worker;
    worker.isKilled = true;
    worker.stream?.cancelWithStatus(status.UNAVAILABLE, 'killed');
    await this.abort(worker);
    await meanwhile?.();
    const stream = openClient(Client, this.#site.address).makeBidiStreamRequest(
      work.path,
      work.requestSerialize,
      work.responseDeserialize,
    );
    stream.on('error', () => undefined);
    stream.on(
      'data',
      ({ owns }: WorkResponse__Output) => owns && stream.write({ inventory: { end: true, question: owns.question } }),
    );
    stream.write({
      hello: {
        node_id: node.nodeId,
        node_group: group,
        incarnation: newId(),
        work_threads: 1,
        predecessors: [node.incarnation],
      },
    });
    await this.settle();
    stream.end({ goodbye: {} });
    await this.settle();
  }

  async restartTracker(meanwhile?: () => void): Promise<void> {
    const hasReceivers = (): boolean => this.#running.tracker.deps.delivery.hasReceivers;
    const hadReceivers = hasReceivers();
    await this.#running.stop();
    meanwhile?.();
    this.#running = await startPlayedTracker(this.#site);
    this.#listen();
    // After several restarts, the client's back-off is too long for the played time to skip it.
    if (hadReceivers) await this.during(eventually(hasReceivers, { everyMs: 1 }));
    await this.settle();
    // All workers are back, and the played grace time for them would never end.
    this.#running.tracker.deps.directory.masters.settlesInMs = () => 0;
    await this.settle();
  }

  /** Deletes what is older than the retention. */
  async purge(): Promise<void> {
    this.#running.purge();
    await this.settle();
  }

  /** Erases what is older than the `erase_after` of its group. */
  eraseEarly(): Promise<void> {
    return this.during(new EarlyErasure({ ...this.#running.tracker.deps, log }).round());
  }

  /** Resolves when all has happened that can happen without moving the time. */
  async settle(): Promise<void> {
    for (let [quiet, rounds] = [0, 0]; quiet < quietRounds; rounds++) {
      if (rounds > 1_000) throw new Error('the scheduler never comes to rest');
      const before = this.#site.commits;
      await this.#round();
      await this.#running.tracker.deps.failureHandlers.pass();
      quiet = this.#site.commits > before ? 0 : quiet + 1;
    }
  }

  async advance(byMs: number): Promise<void> {
    const { clock } = this;
    for (const goal = clock.now() + byMs; clock.now() < goal; await this.settle())
      clock.moveTo(
        Math.max(Math.min((await this.#running.tracker.nextDue(goal)) ?? goal, clock.nextExact), clock.now() + 1),
      );
  }

  /** Advances with fewer rounds, for years of schedules whose runs only spend time and end. */
  async advanceQuickly(byMs: number): Promise<void> {
    const { clock } = this;
    const { tracker } = this.#running;
    const { groups, pipeline, scheduler } = tracker.deps;
    for (const goal = clock.now() + byMs; clock.now() < goal; await this.#round()) {
      const isOnItsWay =
        pipeline.depth > 0 || (groups.executions.size > 0 && !this.#workers.some(({ spending }) => spending.size > 0));
      if (isOnItsWay) continue;
      clock.moveTo(Math.max(Math.min((await tracker.nextDue(goal)) ?? goal, clock.nextExact), clock.now()));
      scheduler.timer.arm();
    }
    await this.settle();
  }

  /** Waits for a call, and skips the pauses that it makes. */
  async during<T>(call: Promise<T>, eachRound?: () => void): Promise<T> {
    const state = { isOver: false };
    void Promise.allSettled([call]).then(() => (state.isOver = true));
    for (await this.#quiet(); !state.isOver; await this.#round()) eachRound?.();
    return call;
  }

  async close(): Promise<void> {
    for (const worker of this.#workers) worker.isKilled = true;
    const drained = Promise.all([...this.#workers.map(({ node }) => node.drain(0)), this.client.close()]);
    await this.during(drained, () => this.#workers.forEach(({ spending }) => spending.forEach((end) => end())));
    await this.#running.stop();
    this.clock.release();
    rmSync(this.#site.dataDir, { recursive: true });
  }

  async #round(): Promise<void> {
    await this.#quiet();
    this.clock.hurry();
    await this.#quiet();
  }

  async #quiet(): Promise<void> {
    const { pending } = this.#site;
    for (await this.clock.quiet(); pending.size > 0; await this.clock.quiet()) await Promise.all(pending);
  }

  /** Makes the tracker reachable, except for the streams of killed workers. */
  #listen(): void {
    const createCall: InProcessPeer['createCall'] = (path) => {
      const call = this.#running.server.createCall(path);
      if (path !== work.path) return call;
      const sendMessageWithContext: typeof call.sendMessageWithContext = (context, bytes) => {
        const { hello } = work.requestDeserialize(bytes) as { hello?: { incarnation: string } };
        const worker = this.#workers.find(({ node }) => node.incarnation === hello?.incarnation);
        if (worker?.isKilled) return call.cancelWithStatus(status.UNAVAILABLE, 'killed');
        if (worker) worker.stream = call;
        call.sendMessageWithContext(context, bytes);
      };
      return { ...call, sendMessageWithContext };
    };
    inProcessPeers.set(this.#site.address, { clock: this.clock, createCall });
  }
}
