import { EventEmitter } from 'node:events';
import { Metadata, type MethodDefinition, status, type StatusObject } from '@grpc/grpc-js';

/** Items on their way to the server. */
export type ToServer = { kind: 'data'; bytes: Buffer } | { kind: 'end' } | { kind: 'reset' };
/** Items on their way to the client. */
export type ToClient =
  | { kind: 'data'; bytes: Buffer }
  | { kind: 'status'; error: StatusObject | undefined }
  | { kind: 'reset' };

/** A method of the contract, with the code that encodes its messages. */
export type Method = MethodDefinition<unknown, unknown>;

/** The sending half of one side. */
export interface Sender<T> {
  /** Returns false when the stream is full. A drain follows. */
  send(item: T, what: string): boolean;
}

export function unavailable(details: string): StatusObject {
  return { code: status.UNAVAILABLE, details, metadata: new Metadata() };
}

/** The client's side of a call. It behaves like a ClientDuplexStream. */
export class ClientEnd extends EventEmitter {
  readonly #method: Method;
  readonly #sender: Sender<ToServer>;
  done = false;

  constructor(method: Method, sender: Sender<ToServer>) {
    super();
    this.#method = method;
    this.#sender = sender;
  }

  write(frame: unknown): boolean {
    if (this.done) return true;
    return this.#sender.send({ kind: 'data', bytes: this.#method.requestSerialize(frame) }, `▶ ${nameOf(frame)}`);
  }

  end(): void {
    if (!this.done) this.#sender.send({ kind: 'end' }, '▶ end');
  }

  cancel(): void {
    if (this.done) return;
    this.#sender.send({ kind: 'reset' }, '▶ reset');
    this.#fail({ code: status.CANCELLED, details: 'Cancelled on client', metadata: new Metadata() });
  }

  /** Ends the call because the connection was lost. */
  lose(details: string): void {
    if (this.done) return;
    this.#sender.send({ kind: 'reset' }, '▶ reset');
    this.#fail(unavailable(details));
  }

  take(item: ToClient): void {
    if (this.done) return;
    if (item.kind === 'data') this.emit('data', this.#method.responseDeserialize(item.bytes));
    else if (item.kind === 'reset') this.#fail(unavailable('the connection was reset'));
    else if (item.error !== undefined) this.#fail(item.error);
    else {
      this.done = true;
      this.emit('end');
      this.emit('status', { code: status.OK, details: '', metadata: new Metadata() });
    }
  }

  #fail(error: StatusObject): void {
    this.done = true;
    if (this.listenerCount('error') > 0) this.emit('error', Object.assign(new Error(error.details ?? ''), error));
    this.emit('status', error);
  }
}

/** The server's side of a call. It behaves like a ServerDuplexStream. */
export class ServerEnd extends EventEmitter {
  readonly #method: Method;
  readonly #sender: Sender<ToClient>;
  readonly #peer: string;
  readonly #held: ToServer[] = [];
  #paused = false;
  done = false;
  /** Called with each frame that the server writes. */
  onWrite: (frame: unknown) => void = () => undefined;

  constructor(method: Method, sender: Sender<ToClient>, peer: string) {
    super();
    this.#method = method;
    this.#sender = sender;
    this.#peer = peer;
    this.on('error', (error: StatusObject) => this.#finish(error));
  }

  /** Headers are not simulated. */
  sendMetadata(): void {}

  getPeer(): string {
    return this.#peer;
  }

  getPath(): string {
    return this.#method.path;
  }

  write(frame: unknown): boolean {
    if (this.done) return true;
    this.onWrite(frame);
    return this.#sender.send({ kind: 'data', bytes: this.#method.responseSerialize(frame) }, `◀ ${nameOf(frame)}`);
  }

  end(): void {
    this.#finish(undefined);
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    for (const item of this.#held.splice(0)) this.take(item);
  }

  /** Ends the call because the connection was lost. */
  lose(): void {
    if (this.done) return;
    this.#sender.send({ kind: 'reset' }, '◀ reset');
    this.#cancel();
  }

  take(item: ToServer): void {
    if (this.done) return;
    if (item.kind === 'reset') this.#cancel();
    else if (this.#paused) this.#held.push(item);
    else if (item.kind === 'end') this.emit('end');
    else this.emit('data', this.#method.requestDeserialize(item.bytes));
  }

  /** Ends the client's half before the cancellation, like grpc-js. */
  #cancel(): void {
    this.emit('end');
    this.done = true;
    this.emit('cancelled', 'cancelled');
    this.emit('close');
  }

  #finish(error: StatusObject | undefined): void {
    if (this.done) return;
    this.done = true;
    this.#sender.send({ kind: 'status', error }, `◀ status ${error?.details ?? 'OK'}`);
  }
}

/** Describes a frame and its attempts for the trace. */
function nameOf(frame: unknown): string {
  for (const [name, value] of Object.entries(frame as Record<string, Frame | undefined>)) {
    if (value === undefined || value === null) continue;
    const attempts = value.tasks ?? value.results ?? value.attempts ?? value.held ?? value.refusals ?? [];
    const ids = Array.isArray(attempts)
      ? attempts.map((each) => ` ${each.instance_id ?? ''}/${each.attempt ?? ''}${each.reason ?? ''}`).join('')
      : '';
    return `${name} ${value.sequence ?? value.granted ?? value.partitions?.[0]?.epoch ?? ''}${ids}`;
  }
  return 'empty';
}

interface Named {
  instance_id?: string;
  attempt?: number;
  reason?: string;
}

interface Frame {
  tasks?: Named[];
  results?: Named[];
  attempts?: Named[];
  held?: Named[];
  refusals?: Named[];
  sequence?: number;
  granted?: number;
  partitions?: { epoch?: number }[];
}
