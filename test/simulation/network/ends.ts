import { EventEmitter } from 'node:events';
import { Metadata, status, type StatusObject } from '@grpc/grpc-js';
import {
  type Method,
  ServerEnd as PlainServerEnd,
  type ToClient,
  type ToServer,
} from '../../../shared/grpc/server-end.ts';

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

/** The server's side of a call, with a label in the trace for all that it sends. */
export class ServerEnd extends PlainServerEnd {
  /** Called with each frame that the server writes. */
  onWrite: (frame: unknown) => void = () => undefined;

  constructor(method: Method, sender: Sender<ToClient>, peer: string) {
    super(method, (item, frame) => sender.send(item, labelOf(item, frame)), peer);
  }

  override write(frame: unknown): boolean {
    if (!this.done) this.onWrite(frame);
    return super.write(frame);
  }
}

function labelOf(item: ToClient, frame: unknown): string {
  if (item.kind === 'status') return `◀ status ${item.error?.details ?? 'OK'}`;
  return item.kind === 'data' ? `◀ ${nameOf(frame)}` : '◀ reset';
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
