import type { WithStatus } from '../../store/status-store.ts';

/** Number of live runs from which a key gets no more into a full backlog. */
const maxLiveRuns = 100;

/** Lets keys with few live runs into a full backlog. */
export class SmallKeys {
  readonly #store: WithStatus<'findKeys'>;
  /** Counts that are being read, by group and key. Jobs of one key share a read, and so keep their order. */
  readonly #reads = new Map<string, Promise<{ live: number }>>();

  constructor(store: WithStatus<'findKeys'>) {
    this.#store = store;
  }

  /** Whether the key may add one more run. */
  async mayAdd(nodeGroup: string, key: string): Promise<boolean> {
    const name = `${nodeGroup}\n${key}`;
    const read = this.#reads.get(name) ?? this.#count(nodeGroup, key).finally(() => this.#reads.delete(name));
    this.#reads.set(name, read);
    return (await read).live++ < maxLiveRuns;
  }

  async #count(nodeGroup: string, key: string): Promise<{ live: number }> {
    const [row] = await this.#store.status.findKeys(nodeGroup, [key], maxLiveRuns);
    return { live: row === undefined ? 0 : row.notDue + row.retrying + row.held + row.ready + row.running };
  }
}
