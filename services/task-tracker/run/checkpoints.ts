import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { SaveCheckpointRequest } from '../../../shared/grpc/generated/lts/v1/SaveCheckpointRequest.ts';
import { checkStateValue, maxStateBytes } from '../../../shared/job/run-state.ts';
import { plainJson } from '../../../shared/text/plain-json.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';

type AttemptName = Pick<SaveCheckpointRequest, 'instance_id' | 'node_group' | 'fencing_token'>;

/** Sends a checkpoint. `next` makes a request for it, each time with a new sequence. */
export type SendCheckpoint = (signal: AbortSignal, next: () => SaveCheckpointRequest) => Promise<unknown>;

/** Saves the checkpoints of one attempt. One call is in flight, and of the values that wait for it the newest is sent. */
export class Checkpoints {
  /** A durable run replaces it. */
  send: SendCheckpoint;
  readonly #attempt: AttemptName;
  readonly #closed = new AbortController();
  #sequence = 0;
  #value: string | undefined;
  #mark = '';
  /** The newest call, and whether it has not been sent yet. */
  #last: Promise<void> = Promise.resolve();
  #isQueued = false;

  constructor(attempt: AttemptName, calls: Pick<OwnerCalls, 'call'>) {
    this.#attempt = attempt;
    this.send = (signal, next) => calls.call(signal, 'JobService/SaveCheckpoint', next());
  }

  /** Resolves when this value or a newer one is stored. Throws for a value that is too large or no JSON. */
  save(value: unknown): Promise<void> {
    const text = plainJson(value, 'the checkpoint');
    checkStateValue(text, 'the checkpoint');
    this.#value = text;
    return this.#queue();
  }

  /**
   * Saves a mark behind the value, and behind later ones. A value that leaves no room for it is stored without any.
   *
   * @param first the checkpoint with which the attempt has begun
   */
  mark(text: string, first: string): Promise<void> {
    this.#value ??= first;
    this.#mark = text;
    return this.#queue();
  }

  #queue(): Promise<void> {
    if (this.#isQueued) return this.#last;
    this.#isQueued = true;
    const send = (): Promise<void> => this.#send();
    this.#last = this.#last.then(send, send);
    // A runner need not await its saves.
    this.#last.catch(() => undefined);
    return this.#last;
  }

  /** The JSON of the last save. Undefined before the first. */
  get text(): string | undefined {
    return this.#value;
  }

  /** Settles like the last save. */
  get last(): Promise<void> {
    return this.#last;
  }

  /** Gives up all saves that are not stored yet, and refuses further ones. */
  close(reason: Error = new LtsError('ATTEMPT_OVER', 'cannot save a checkpoint: the attempt has ended')): void {
    this.#closed.abort(reason);
  }

  async #send(): Promise<void> {
    this.#isQueued = false;
    const own = this.#value ?? '';
    const value = Buffer.byteLength(own) + this.#mark.length > maxStateBytes ? own : own + this.#mark;
    await this.send(this.#closed.signal, () => ({ ...this.#attempt, sequence: ++this.#sequence, value }));
  }
}
