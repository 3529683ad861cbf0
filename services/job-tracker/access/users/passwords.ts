import { randomBytes, scrypt, type ScryptOptions, timingSafeEqual } from 'node:crypto';
import { LtsError } from '../../../../shared/errors/lts-error.ts';

/** Default cost of scrypt: 128 MiB and about half a second for each password. */
const defaultCost = 2 ** 17;
const hashBytes = 32;
/** Maximum number of passwords that are hashed at the same time, and that wait for it. */
const maxConcurrentHashes = 2;
const maxWaitingHashes = 8;

const minCharacters = 10;
const maxCharacters = 256;

/** Throws INVALID_ARGUMENT if nobody should have this password. */
export function checkPassword(password: string, name: string): void {
  const length = Array.from(password).length;
  if (length < minCharacters || length > maxCharacters)
    throw new LtsError('INVALID_ARGUMENT', `the password needs ${minCharacters} to ${maxCharacters} characters`);
  if (password.toLowerCase() === name.toLowerCase())
    throw new LtsError('INVALID_ARGUMENT', 'the password is the name; choose another one');
}

/** Hashes passwords and compares them, a few at a time. */
export class Passwords {
  readonly #cost: number;
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  /** @param cost memory and time that each password takes, as a power of two */
  constructor(cost = defaultCost) {
    this.#cost = cost;
  }

  /** Returns the hash with its salt and cost. Rejects with TOO_MANY_CALLS. */
  async hash(password: string): Promise<string> {
    const salt = randomBytes(16);
    const hash = await this.#derive(password, salt, this.#cost);
    return ['scrypt', this.#cost, salt.toString('base64url'), hash.toString('base64url')].join(':');
  }

  /** Whether the password has this hash. Without a hash, it takes the same time to say no. Rejects with TOO_MANY_CALLS. */
  async isRight(password: string, stored: string | undefined): Promise<boolean> {
    const [, cost = String(this.#cost), salt = '', hash = ''] = (stored ?? '').split(':');
    const wanted = Buffer.from(hash, 'base64url');
    const tried = await this.#derive(password, Buffer.from(salt, 'base64url'), Number(cost));
    return wanted.length === hashBytes && timingSafeEqual(tried, wanted);
  }

  async #derive(password: string, salt: Buffer, cost: number): Promise<Buffer> {
    if (this.#running >= maxConcurrentHashes) {
      if (this.#waiting.length >= maxWaitingHashes)
        throw new LtsError('TOO_MANY_CALLS', 'too many people log in right now; try again in a moment');
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    } else this.#running++;
    try {
      const options: ScryptOptions = { N: cost, r: 8, p: 1, maxmem: 2 ** 20 + 256 * cost * 8 };
      // The same password can be typed in several forms of Unicode.
      return await new Promise<Buffer>((resolve, reject) =>
        scrypt(password.normalize('NFKC'), salt, hashBytes, options, (error, hash) =>
          error === null ? resolve(hash) : reject(error),
        ),
      );
    } finally {
      const next = this.#waiting.shift();
      // The next one takes over this place.
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
