import type { sendUnaryData, Server, ServerDuplexStream, ServerWritableStream } from '@grpc/grpc-js';
import { contract } from '../../shared/grpc/contract.ts';
import type { AttemptProgress__Output } from '../../shared/grpc/generated/lts/v1/AttemptProgress.ts';
import type { ClusterMap } from '../../shared/grpc/generated/lts/v1/ClusterMap.ts';
import type { HeldAttempt__Output } from '../../shared/grpc/generated/lts/v1/HeldAttempt.ts';
import type { Inventory__Output } from '../../shared/grpc/generated/lts/v1/Inventory.ts';
import type { Hello__Output } from '../../shared/grpc/generated/lts/v1/Hello.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { ListInstancesResponse } from '../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { LogLine__Output } from '../../shared/grpc/generated/lts/v1/LogLine.ts';
import type { PartitionEpoch } from '../../shared/grpc/generated/lts/v1/PartitionEpoch.ts';
import type { Pong__Output } from '../../shared/grpc/generated/lts/v1/Pong.ts';
import type { ResultRefusal } from '../../shared/grpc/generated/lts/v1/ResultRefusal.ts';
import type { StoppingRun__Output } from '../../shared/grpc/generated/lts/v1/StoppingRun.ts';
import type { Task } from '../../shared/grpc/generated/lts/v1/Task.ts';
import type { TaskResult__Output } from '../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { WatchClusterResponse } from '../../shared/grpc/generated/lts/v1/WatchClusterResponse.ts';
import type { WorkRequest__Output } from '../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { WorkResponse } from '../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { createServer, listen } from '../../shared/grpc/listen.ts';
import { newId } from '../../shared/ids.ts';

type WorkStream = ServerDuplexStream<WorkRequest__Output, WorkResponse>;
type MapStream = ServerWritableStream<unknown, WatchClusterResponse>;

/** How the fake tracker answers. Changes apply from the next frame on. */
export interface FakeTrackerForWorkersOptions {
  storeId: string;
  epoch: number;
  graceMs: number;
  pingIntervalMs: number;
  /** Whether Hello is answered by Welcome and Owns. */
  welcomes: boolean;
  acksResults: boolean;
  acksLogs: boolean;
  /** Called for each result before it is acked; what it returns is the refusal. */
  refuse: (result: TaskResult__Output) => ResultRefusal['reason'] | undefined;
}

/** One Work stream, with all frames of the worker. */
export class FakeSession {
  readonly stream: WorkStream;
  readonly #options: FakeTrackerForWorkersOptions;
  hello: Hello__Output | undefined;
  /** Kinds of the received frames, in order. */
  readonly order: string[] = [];
  /** The chunks of each Inventory. The next Inventory starts after an end mark. */
  readonly inventories: HeldAttempt__Output[][] = [];
  readonly inventoryChunks: number[] = [];
  /** The token of the mastership that the worker claimed in its last Inventory. */
  masterToken = 0;
  #inventoryOpen = false;
  leaving = false;
  granted = 0;
  sent = 0;
  readonly resultFrames: { sequence: number; results: TaskResult__Output[] }[] = [];
  readonly progress: AttemptProgress__Output[] = [];
  readonly stopping: StoppingRun__Output[] = [];
  readonly logFrames: { sequence: number; lines: LogLine__Output[] }[] = [];
  readonly pongs: Pong__Output[] = [];
  goodbye = false;
  closed = false;

  constructor(stream: WorkStream, options: FakeTrackerForWorkersOptions) {
    this.stream = stream;
    this.#options = options;
    stream.on('data', (frame: WorkRequest__Output) => this.#take(frame));
    stream.on('end', () => stream.end());
    stream.on('error', () => undefined);
    const closed = (): void => {
      this.closed = true;
    };
    stream.on('close', closed);
    stream.on('cancelled', closed);
  }

  get results(): TaskResult__Output[] {
    return this.resultFrames.flatMap(({ results }) => results);
  }

  /** The lines of log frames, then those that came with the results of short runs. */
  get lines(): LogLine__Output[] {
    return [...this.logFrames.flatMap(({ lines }) => lines), ...this.results.flatMap(({ logs }) => logs)];
  }

  get inventory(): HeldAttempt__Output[] | undefined {
    return this.#inventoryOpen ? undefined : this.inventories.at(-1);
  }

  get unused(): number {
    return this.granted - this.sent;
  }

  send(frame: WorkResponse): void {
    if (!this.closed) this.stream.write(frame);
  }

  owns(epoch = this.#options.epoch, partitions: PartitionEpoch[] = [{ partition: 0, epoch }]): void {
    this.send({ owns: { store_id: this.#options.storeId, partitions } });
  }

  tasks(tasks: Task[]): void {
    this.sent += tasks.length;
    this.send({ tasks: { tasks } });
  }

  #take(frame: WorkRequest__Output): void {
    if (frame.frame !== undefined) this.order.push(frame.frame);
    if (frame.hello) {
      this.hello = frame.hello;
      if (!this.#options.welcomes) return;
      this.send({
        welcome: { tracker_id: 'fake', grace: this.#options.graceMs, ping_interval: this.#options.pingIntervalMs },
      });
      this.owns();
    }
    if (frame.inventory) this.#takeInventory(frame.inventory);
    if (frame.slots) [this.granted, this.leaving] = [frame.slots.granted, frame.slots.leaving];
    if (frame.results) this.#takeResults(frame.results.sequence, frame.results.results);
    if (frame.progress) this.progress.push(...frame.progress.entries);
    if (frame.progress) this.stopping.push(...frame.progress.stopping);
    if (frame.logs) {
      this.logFrames.push(frame.logs);
      if (this.#options.acksLogs) this.send({ logs_ack: { sequence: frame.logs.sequence } });
    }
    if (frame.pong) this.pongs.push(frame.pong);
    if (frame.goodbye) this.goodbye = true;
  }

  #takeInventory({ held, end, master_token: masterToken }: Inventory__Output): void {
    if (!this.#inventoryOpen) this.inventories.push([]);
    this.inventories.at(-1)?.push(...held);
    this.inventoryChunks.push(held.length);
    this.#inventoryOpen = !end;
    this.masterToken = masterToken;
  }

  #takeResults(sequence: number, results: TaskResult__Output[]): void {
    this.resultFrames.push({ sequence, results });
    if (!this.#options.acksResults) return;
    const refusals = results.flatMap((result): ResultRefusal[] => {
      const reason = this.#options.refuse(result);
      return reason === undefined ? [] : [{ instance_id: result.instance_id, attempt: result.attempt, reason }];
    });
    this.send({ results_ack: { sequence, refusals } });
  }
}

/** A tracker without a store for tests of workers. It owns every group and sends what the test asks for. */
export class FakeTrackerForWorkers {
  readonly options: FakeTrackerForWorkersOptions;
  readonly sessions: FakeSession[] = [];
  readonly #maps = new Set<MapStream>();
  #server: Server = createServer();
  #version = 1;
  #owner: string | undefined;
  address = '';

  constructor(options: Partial<FakeTrackerForWorkersOptions> = {}) {
    this.options = {
      storeId: newId(),
      epoch: 1,
      graceMs: 10_000,
      pingIntervalMs: 10_000,
      welcomes: true,
      acksResults: true,
      acksLogs: true,
      refuse: () => undefined,
      ...options,
    };
  }

  /** The newest session. */
  get session(): FakeSession {
    const session = this.sessions.at(-1);
    if (session === undefined) throw new Error('no worker has connected');
    return session;
  }

  /** All results on all streams, with repetitions. */
  get results(): TaskResult__Output[] {
    return this.sessions.flatMap(({ results }) => results);
  }

  async start(port = 0): Promise<this> {
    this.#server.addService(contract.WorkerService.service, {
      work: (stream: WorkStream) => void this.sessions.push(new FakeSession(stream, this.options)),
    });
    this.#server.addService(contract.ClusterService.service, {
      watchCluster: (stream: MapStream) => {
        this.#maps.add(stream);
        stream.on('cancelled', () => this.#maps.delete(stream));
        stream.write({ map: this.#map() });
      },
    });
    // One part of each run goes on for ever.
    this.#server.addService(contract.AdminService.service, {
      listAttempts: (_call: unknown, answer: sendUnaryData<object>) => answer(null, {}),
      listInstances: (_call: unknown, answer: sendUnaryData<ListInstancesResponse>) =>
        answer(null, { instances: [{ instance_id: newId(), state: 'INSTANCE_STATE_EXECUTING' }] }),
    });
    this.#server.addService(contract.JobService.service, {
      readBatch: (_call: unknown, answer: sendUnaryData<object>) => answer(null, { ended: false }),
    });
    this.address = `127.0.0.1:${await listen(this.#server, '127.0.0.1', port)}`;
    for (const stream of this.#maps) stream.write({ map: this.#map() });
    return this;
  }

  /** Stops at once like a killed process, and can be started again. */
  stop(): void {
    this.#server.forceShutdown();
    this.#server = createServer();
  }

  /** Reports another tracker as the owner of all groups. */
  pointTo(address: string): void {
    this.#owner = address;
    this.#version++;
    for (const stream of this.#maps) stream.write({ map: this.#map() });
  }

  #map(): ClusterMap {
    const address = this.#owner ?? this.address;
    return {
      version: this.#version,
      partitions: 1,
      trackers: [{ node_id: address, address }],
      owners: [{ partition: 0, node_id: address }],
    };
  }
}

/** Makes a task with this job and default values. */
export function taskOf(job: Job, task: Partial<Task> = {}): Task {
  return {
    instance_id: newId(),
    attempt: 1,
    partition: 0,
    epoch: 1,
    scheduled_time: 1_700_000_000_000,
    fencing_token: 1,
    retry_times: 0,
    ...task,
    job: { task_id: 't', node_group: 'g', ...job },
  };
}
