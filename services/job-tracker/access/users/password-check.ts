import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { UserRow, UserStore } from '../../store/user-store.ts';
import { networkOf } from './addresses.ts';
import { Passwords } from './passwords.ts';
import { TryLimit } from './try-limit.ts';

/** Maximum number of wrong tries a minute, for one name and from one address. */
const maxWrongTries = 5;
/**
 * Maximum number of all tries a minute for one name, since each login leaves a session that all servers may have to
 * know.
 */
const maxTries = 30;
const maxCharacters = 1_024;

/** Checks the passwords of users who log in, and limits how often somebody can guess. */
export class PasswordCheck {
  readonly passwords: Passwords;
  readonly #store: Pick<UserStore, 'findUser'>;
  readonly #log: Logger;
  readonly #throttle: LogThrottle;
  readonly #all: TryLimit;
  readonly #names: TryLimit;
  readonly #addresses: TryLimit;

  constructor(
    { store, clock, log }: { store: { users: Pick<UserStore, 'findUser'> }; clock: Clock; log: Logger },
    passwords = new Passwords(),
  ) {
    this.passwords = passwords;
    this.#store = store.users;
    this.#log = log;
    this.#throttle = new LogThrottle(clock);
    this.#all = new TryLimit(maxTries, clock);
    this.#names = new TryLimit(maxWrongTries, clock);
    this.#addresses = new TryLimit(maxWrongTries, clock);
  }

  /**
   * Returns the user with this password. Rejects with TOO_MANY_CALLS, or with LOGIN_FAILED, which says the same and
   * takes as long whether the name or the password is wrong.
   */
  async userWith(name: string, password: string, address: string): Promise<UserRow> {
    if (name === '' || password === '') throw new LtsError('INVALID_ARGUMENT', 'give a name and a password');
    if (name.length > maxCharacters || password.length > maxCharacters)
      throw new LtsError('INVALID_ARGUMENT', `the name or the password has more than ${maxCharacters} characters`);
    const network = networkOf(address);
    // Counted before the check, since many can run at the same time. Many users can share an address, but only their
    // mistakes count.
    const tries = [this.#addresses.begin(network, 'from this address'), this.#names.begin(name, 'with this name')];
    this.#all.begin(name, 'with this name');
    let isWrong = false;
    try {
      const user = await this.#store.findUser(name);
      isWrong = !(await this.passwords.isRight(password, user?.password)) || user === undefined;
      if (user !== undefined && !isWrong) return user;
    } finally {
      // A failure of the store is no mistake of the user.
      if (!isWrong) for (const takeBack of tries) takeBack();
    }
    // No name: users also type their password into the wrong field.
    if (this.#throttle.shouldLog(network)) this.#log.warn('access.login_failed', { address });
    throw new LtsError('LOGIN_FAILED', 'the name or the password is wrong');
  }
}
