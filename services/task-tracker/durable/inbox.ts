import type { RunMessage__Output as Message } from '../../../shared/grpc/generated/lts/v1/RunMessage.ts';
import { maxSignals } from '../../../shared/job/run-state.ts';
import type { JobContext } from '../run/job-context.ts';

const keyOf = ({ name, message_id: id }: Message): string => `${name}\n${id}`;

/** The unread messages of a run, as far as its attempt has read them. One that comes later ends the next sleep at once. */
export class Inbox {
  readonly #context: JobContext;
  /** The oldest messages with some names. One read for all awaited names keeps their order. */
  #page: { names: string; messages: Message[] } | undefined;
  #readAt = 0;
  /** The store lists a message until its save, and again after a rewind. */
  readonly #taken = new Set<string>();

  constructor(context: JobContext) {
    this.#context = context;
  }

  /** Time up to which the messages are known. */
  get readAt(): number {
    return this.#readAt;
  }

  knows(names: readonly string[]): boolean {
    return this.#page?.names === names.join('\n');
  }

  /** Returns the oldest message with one of these names, and its position. */
  first(names: readonly string[]): (Message & { position: number }) | undefined {
    const position = this.#page?.messages.findIndex(({ name }) => names.includes(name)) ?? -1;
    const message = this.#page?.messages[position];
    // The clock of the store may be ahead.
    return message && { ...message, at: Math.min(message.at, this.#readAt), position };
  }

  take(message: Message): void {
    this.#taken.add(keyOf(message));
    if (this.#page) this.#page.messages = this.#page.messages.filter((each) => keyOf(each) !== keyOf(message));
    this.expire();
  }

  /** Forgets that there was no message. */
  expire(): void {
    if (this.#page?.messages.length === 0) this.#page = undefined;
  }

  async load(names: readonly string[], page_token = ''): Promise<void> {
    const { calls, signal, now, instanceId: instance_id } = this.#context;
    const [request, readAt] = [{ instance_id, names: names.length > maxSignals ? [] : [...names], page_token }, now()];
    const reply = await calls.call(signal, 'JobService/ListMessages', request);
    const messages = reply.messages.filter((each) => names.includes(each.name) && !this.#taken.has(keyOf(each)));
    if (messages.length === 0 && reply.next_page_token !== '') return this.load(names, reply.next_page_token);
    this.#page = { names: names.join('\n'), messages };
    this.#readAt = readAt;
  }
}

/** Warns in the log of a run that is about to succeed without some of its messages. */
export async function warnOfUnread({ calls, clock, log, instanceId: instance_id }: JobContext): Promise<void> {
  // The result must not wait for a tracker that is away.
  const limit = new AbortController();
  const read = calls
    .call(limit.signal, 'JobService/ListMessages', { instance_id, page_size: 1 })
    .catch(() => undefined);
  const reply = await Promise.race([read, clock.sleep(5_000, limit.signal).catch(() => undefined)]);
  limit.abort();
  if (reply?.messages.length)
    log.warn(
      `the run ends with unread messages; see: lts job get ${instance_id}. With messages.sendOrStart, the next run gets them`,
    );
}
