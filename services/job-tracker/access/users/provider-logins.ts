import { createHash, randomBytes } from 'node:crypto';
import type { TokenChecks } from '../../../../shared/access/tokens/token-checks.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { UserRow } from '../../store/user-store.ts';
import { networkOf } from './addresses.ts';
import type { LoginOrigin, OpenSession, SessionDeps, Sessions } from './sessions.ts';
import { TryLimit } from './try-limit.ts';

/** Maximum logins per name and minute, since each leaves a session that all servers may have to know. */
const maxLogins = 30;
/** Maximum length of the roles, since the token must fit into the cookies of a browser. */
const maxRoleCharacters = 5_000;

export interface ProviderLoginDeps extends Pick<SessionDeps, 'store' | 'clock' | 'revoked'> {
  access: { tokens: Pick<TokenChecks, 'verifyIdToken'> } | undefined;
  sessions: Pick<Sessions, 'open'>;
  log: Logger;
}

/**
 * Starts sessions for the ID tokens of identity providers.
 *
 * The user gets a row without a password, under a name that no local user can have. So the session is like any other, also
 * for JobTrackers that know no providers. Its id is a hash of the ID token, so the store refuses a second use, whichever
 * tracker is asked.
 */
export class ProviderLogins {
  readonly #deps: ProviderLoginDeps;
  readonly #logins: TryLimit;
  readonly #throttle: LogThrottle;

  constructor(deps: ProviderLoginDeps) {
    this.#deps = deps;
    this.#logins = new TryLimit(maxLogins, deps.clock);
    this.#throttle = new LogThrottle(deps.clock);
  }

  /** Rejects with LOGIN_FAILED, PROVIDER_UNAVAILABLE or TOO_MANY_CALLS. */
  async logIn(idToken: string, origin: LoginOrigin): Promise<OpenSession> {
    try {
      return await this.#logIn(idToken, origin);
    } catch (error) {
      const isRefused = error instanceof LtsError && error.reason === 'LOGIN_FAILED';
      if (isRefused && this.#throttle.shouldLog(networkOf(origin.address)))
        this.#deps.log.warn('access.login_failed', { address: origin.address, why: error.message });
      throw error;
    }
  }

  async #logIn(idToken: string, origin: LoginOrigin): Promise<OpenSession> {
    const { access, store, sessions } = this.#deps;
    if (access === undefined) throw new LtsError('CONFIG_INVALID', 'identity providers need an access folder');
    if (idToken === '') throw new LtsError('INVALID_ARGUMENT', 'give an id_token');
    const { name, grants, whyNoRoles } = await access.tokens.verifyIdToken(idToken);
    this.#logins.begin(name, 'with this name');
    // Without the signature, since anyone can make a second valid one from an ECDSA signature.
    const id = createHash('sha256')
      .update(idToken.slice(0, idToken.lastIndexOf('.')))
      .digest('hex')
      .slice(0, 32);
    // Asked first, so that a used token does not bring back former roles.
    if ((await store.users.listSessions()).some((session) => session.id === id))
      throw new LtsError('LOGIN_FAILED', 'this ID token was used before; log in again');
    const roles = grants.join(' ');
    if (whyNoRoles !== undefined) {
      if (await store.users.deleteUser(name)) await this.#deps.revoked.refresh();
      throw new LtsError('LOGIN_FAILED', `${name} may not log in: ${whyNoRoles}`);
    }
    if (roles.length > maxRoleCharacters)
      throw new LtsError(
        'LOGIN_FAILED',
        `the roles of ${name} have more than ${maxRoleCharacters.toLocaleString('en-US')} characters; use patterns such as read:etl-*`,
      );
    return sessions.open(id, await this.#saveUser(name, roles), origin);
  }

  /** Stores the user with the roles of this login. If they have changed, the user's other sessions end. */
  async #saveUser(name: string, roles: string): Promise<UserRow> {
    const { store, clock, revoked } = this.#deps;
    // Two tabs can log in at the same moment: the second try finds the row of the other.
    for (let tries = 0; tries < 2; tries++) {
      const known = await store.users.findUser(name);
      const stamp = known?.roles === roles ? known.stamp : randomBytes(12).toString('hex');
      const now = clock.now();
      const user = { name, password: '', roles, stamp, createdAt: known?.createdAt ?? now, changedAt: now };
      if (!(await store.users.saveUser(user, known?.stamp ?? '', ''))) continue;
      if (known !== undefined && known.stamp !== stamp) await revoked.refresh();
      return user;
    }
    throw new LtsError('LOGIN_FAILED', `other logins of ${name} are under way; log in again`);
  }
}
