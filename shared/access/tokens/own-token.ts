import type { Clock } from '../../time/clock.ts';
import { readToken } from '../access-folder.ts';
import { LastGood } from '../last-good.ts';

/** The token for outgoing calls. It is reloaded soon after its file changes. */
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
