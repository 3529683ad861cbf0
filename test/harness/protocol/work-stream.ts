import type { ClientDuplexStream, ServiceError, StatusObject } from '@grpc/grpc-js';
import type { Task__Output } from '../../../shared/grpc/generated/lts/v1/Task.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Caller, toldOf } from './caller.ts';

type Kind = NonNullable<WorkResponse__Output['frame']>;

/** How a stream ended. */
export interface StreamEnd {
  code: number;
  reason: string | undefined;
  details: string;
}

/** A Work stream that can send anything. By itself, it only answers pings. */
export class WorkStream {
  readonly nodeId: string;
  readonly incarnation: string;
  readonly group: string;
  readonly received: WorkResponse__Output[] = [];
  readonly #call: ClientDuplexStream<object | Buffer, WorkResponse__Output>;
  #end: StreamEnd | undefined;
  #sequence = 0;

  constructor(caller: Caller, { group = 'rubbish', nodeId = 'rubbish', incarnation = newId(), reads = true } = {}) {
    this.group = group;
    this.nodeId = nodeId;
    this.incarnation = incarnation;
    this.#call = caller.open<WorkResponse__Output>('WorkerService/Work');
    this.#call.on('error', (error: ServiceError) => (this.#end = toldOf(error)));
    this.#call.on('status', (status: StatusObject) => {
      if (status.code === 0) this.#end = { code: 0, reason: undefined, details: '' };
    });
    if (reads) this.read();
  }

  /** Starts to read. */
  read(): void {
    this.#call.on('data', (frame: WorkResponse__Output) => {
      this.received.push(frame);
      if (frame.ping) this.send({ pong: { nonce: frame.ping.nonce } });
    });
  }

  /** How the stream ended, or undefined while it is open. */
  get end(): StreamEnd | undefined {
    return this.#end;
  }

  /** Sends a frame. Returns whether the transport accepts more. */
  send(frame: WorkRequest | Buffer): boolean {
    return this.#end === undefined && this.#call.write(frame);
  }

  get hello(): WorkRequest {
    const able = { work_threads: 1, shards: true, workflows: true };
    return { hello: { node_id: this.nodeId, incarnation: this.incarnation, node_group: this.group, ...able } };
  }

  /** Joins as a worker with Hello and an empty Inventory. */
  async join(slots = 0): Promise<this> {
    this.send(this.hello);
    await this.until('owns');
    this.send({ inventory: { end: true } });
    if (slots > 0) this.send({ slots: { granted: slots } });
    return this;
  }

  async until<K extends Kind>(kind: K): Promise<NonNullable<WorkResponse__Output[K]>> {
    const found = await eventually(
      () => this.received.find((frame) => frame.frame === kind) ?? (this.#end && { frame: 'end' as const }),
      { everyMs: 3, what: `a frame ${kind}` },
    );
    if (found.frame === 'end') throw new Error(`the stream ended: ${JSON.stringify(this.#end)}`);
    return (found as WorkResponse__Output)[kind] as NonNullable<WorkResponse__Output[K]>;
  }

  /** All tasks so far. */
  get tasks(): Task__Output[] {
    return this.received.flatMap((frame) => frame.tasks?.tasks ?? []);
  }

  /** Waits for a task. */
  task(): Promise<Task__Output> {
    return eventually(() => this.tasks[0], { everyMs: 3, what: 'a task' });
  }

  /** Sends results, waits for their ack, and returns the reasons of refusals. */
  async report(...results: object[]): Promise<string[]> {
    const sequence = ++this.#sequence;
    this.send({ results: { sequence, results } });
    return this.#acked(sequence);
  }

  async #acked(sequence: number): Promise<string[]> {
    const ack = await eventually(() => this.received.find((frame) => frame.results_ack?.sequence === sequence), {
      everyMs: 3,
      what: `the ack of frame ${sequence}`,
    });
    return (ack.results_ack?.refusals ?? []).map((refusal) => refusal.reason);
  }

  /** Returns undefined if the tracker still serves the stream, or else how it ended. */
  async stillServed(): Promise<StreamEnd | undefined> {
    const sequence = ++this.#sequence;
    this.send({ results: { sequence } });
    const isAcked = (): boolean =>
      this.received.some((frame) => (frame.results_ack?.sequence ?? frame.tasks?.last_acked) === sequence);
    await eventually(() => this.#end ?? isAcked(), { everyMs: 3, what: 'an answer or an end' });
    return this.#end;
  }

  /** Waits until the tracker has ended it. */
  ended(timeoutMs = 180_000): Promise<StreamEnd> {
    return eventually(() => this.#end, { timeoutMs, everyMs: 3, what: 'the end of the stream' });
  }

  /** Cancels the stream without a Goodbye. */
  cancel(): void {
    this.#call.cancel();
  }

  async goodbye(): Promise<void> {
    this.send({ goodbye: {} });
    await this.ended();
  }
}
