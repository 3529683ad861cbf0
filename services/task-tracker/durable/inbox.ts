import type { RunMessage__Output as Message } from '../../../shared/grpc/generated/lts/v1/RunMessage.js';
import type { JobContext } from '../run/job-context.js';
import { whenUpdated } from './journal-calls.js';

const keyOf = ({ name, message_id: id }: Message): string => `${name} ${id}`;

/** The unread messages of a run, as far as its attempt has read them. One that comes later ends the next sleep at once. */
export class Inbox {
  readonly #context: JobContext;
  /** The oldest messages for each list of names. */
  readonly #pages = new Map<string, Message[]>();
  /** The store lists a message until its save, and again after a rewind. */
  readonly #taken = new Set<string>();

  constructor(context: JobContext) {
    this.#context = context;
  }

  knows(names: readonly string[]): boolean {
    return this.#pages.has(names.join());
  }

  first(names: readonly string[]): Message | undefined {
    return this.#pages.get(names.join())?.[0];
  }

  take(message: Message): void {
    this.#taken.add(keyOf(message));
    for (const [names, page] of this.#pages) {
      const left = this.#untaken(page);
      if (left.length > 0) this.#pages.set(names, left);
      else if (page.length > 0) this.#pages.delete(names);
    }
  }

  /** Reads the oldest messages for some lists of names. */
  async load(lists: readonly (readonly string[])[]): Promise<void> {
    const { calls, signal, instanceId: instance_id } = this.#context;
    const read = async (key: string, page_token = ''): Promise<void> => {
      const request = { instance_id, names: key.split(','), page_token };
      const reply = await whenUpdated(this.#context, () => calls.call(signal, 'JobService/ListMessages', request));
      const page = this.#untaken(reply.messages);
      if (page.length === 0 && reply.next_page_token !== '') return read(key, reply.next_page_token);
      this.#pages.set(key, page);
    };
    await Promise.all([...new Set(lists.map((names) => names.join()))].map((key) => read(key)));
  }

  #untaken(page: readonly Message[]): Message[] {
    return page.filter((each) => !this.#taken.has(keyOf(each)));
  }
}
