import type { Clock } from '../../../shared/time/clock.js';
import type { Caller } from '../login/callers.js';
import type { Answer } from './answer.js';
import type { Looks } from './polls.js';
import type { Watched } from './watched.js';

/** Maximum pages that are remembered. */
const mostKnown = 500;
const longestAddress = 500;
/** Maximum time that the end of a document waits for answers. The browser loads its scripts meanwhile. */
const withinMs = 250;
/** Time for which polling continues afterwards, so that the page finds the answers when it starts to watch. */
const thenMs = 3_000;

/**
 * Prefetches the data of a page. It remembers which calls each address watches, and embeds their answers in the next
 * document for that address, so that the page shows them at once.
 */
export class FirstAnswers {
  readonly #looks: Looks;
  readonly #clock: Clock;
  /** Watched calls by caller and address, least recently used first. */
  readonly #watched = new Map<string, readonly Watched[]>();

  constructor(looks: Looks, clock: Clock) {
    this.#looks = looks;
    this.#clock = clock;
  }

  /** Records the calls that a page watches. */
  note({ key }: Caller, address: string, watched: readonly Watched[]): void {
    if (address === '' || address.length > longestAddress || watched.length === 0) return;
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
        this.#looks.watch(caller, method, request, (answer) => {
          found.set(key, answer);
          if (found.size === known.length) resolve();
        }),
      );
      this.#clock.after(withinMs, resolve, { unref: true });
      this.#clock.after(withinMs + thenMs, () => ends.forEach((end) => end()), { unref: true });
    });
    const texts = [...found].map(([key, { text }]) => `${JSON.stringify(key)}:${text}`);
    return `{${texts.join()}}`;
  }

  #remember(key: string, watched: readonly Watched[]): void {
    this.#watched.delete(key);
    this.#watched.set(key, watched);
    const [oldest] = this.#watched.keys();
    if (this.#watched.size > mostKnown && oldest !== undefined) this.#watched.delete(oldest);
  }
}
