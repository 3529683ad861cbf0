import type { Clock } from '../../../shared/time/clock.ts';
import type { Caller } from '../login/callers.ts';
import type { Answer } from './answer.ts';
import type { Polls } from './polls.ts';
import type { Watched } from './watched.ts';

/** Maximum pages that are remembered. */
const maxRememberedPages = 500;
const maxAddressLength = 500;
/** Maximum time that the end of a document waits for answers. The browser loads its scripts meanwhile. */
const prefetchTimeoutMs = 250;
/** Time for which polling continues afterwards, so that the page finds the answers when it starts to watch. */
const lingerMs = 3_000;

/**
 * Prefetches the data of a page. It remembers which calls each address watches, and embeds their answers in the next
 * document for that address, so that the page shows them at once.
 */
export class Prefetcher {
  readonly #polls: Polls;
  readonly #clock: Clock;
  /** Watched calls by caller and address, least recently used first. */
  readonly #watched = new Map<string, readonly Watched[]>();

  constructor(polls: Polls, clock: Clock) {
    this.#polls = polls;
    this.#clock = clock;
  }

  /** Records the calls that a page watches. */
  record({ key }: Caller, address: string, watched: readonly Watched[]): void {
    if (address === '' || address.length > maxAddressLength || watched.length === 0) return;
    this.#remember(`${key} ${address}`, watched);
  }

  /** Returns the answers that arrive in time, as a JSON object keyed by call. */
  async of(caller: Caller, address: string): Promise<string> {
    const known = this.#watched.get(`${caller.key} ${address}`);
    if (known === undefined) return '{}';
    this.#remember(`${caller.key} ${address}`, known);
    const found = new Map<string, Answer>();
    await new Promise<void>((resolve) => {
      const ends = known.map(({ key, method, request }) =>
        this.#polls.watch(caller, method, request, (answer) => {
          found.set(key, answer);
          if (found.size === known.length) resolve();
        }),
      );
      this.#clock.after(prefetchTimeoutMs, resolve, { unref: true });
      this.#clock.after(prefetchTimeoutMs + lingerMs, () => ends.forEach((end) => end()), { unref: true });
    });
    const texts = [...found].map(([key, { text }]) => `${JSON.stringify(key)}:${text}`);
    return `{${texts.join()}}`;
  }

  #remember(key: string, watched: readonly Watched[]): void {
    this.#watched.delete(key);
    this.#watched.set(key, watched);
    const [oldest] = this.#watched.keys();
    if (this.#watched.size > maxRememberedPages && oldest !== undefined) this.#watched.delete(oldest);
  }
}
