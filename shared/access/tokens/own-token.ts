import type { Clock } from '../../time/clock.js';
import { readToken } from '../access-folder.js';
import { LastGood } from '../last-good.js';

/** The token with which this process calls others. A new one in the file is used soon. */
export class OwnToken {
  readonly #file: LastGood<string>;

  /** Throws CONFIG_INVALID if there is no token. */
  constructor(folder: string, clock: Clock) {
    this.#file = new LastGood(() => readToken(folder), clock);
  }

  get text(): string {
    return this.#file.value;
  }
}
