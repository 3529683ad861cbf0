import { randomBytes } from 'node:crypto';
import type { Requester } from '../../../../shared/access/passed-caller.ts';
import { providerIn } from '../../../../shared/access/tokens/provider-claims.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { SessionRow, UserRow, UserStore } from '../../store/user-store.ts';
import { hostOf } from './addresses.ts';
import type { LoginKeys } from './login-keys.ts';
import type { PasswordCheck } from './password-check.ts';

const hourMs = 3_600_000;
/** Time without use after which a session ends: each of its tokens is valid for so long. */
const idleMs = 12 * hourMs;
const maxLifetimeMs = 7 * 24 * hourMs;
/** Time for which an ended session is kept, since servers with other clocks may still accept its tokens. */
const keptMs = hourMs;
const maxDeviceLength = 100;

/** A session with a token for it. */
export interface OpenSession {
  token: string;
  session: SessionRow;
}

/** The address and the device from which somebody logs in. */
export interface LoginOrigin {
  address: string;
  device: string;
}

export interface SessionDeps {
  store: { users: UserStore };
  clock: Clock;
  loginKeys: LoginKeys;
  passwordCheck: PasswordCheck;
  /** Tells this server which tokens are no longer valid. */
  revoked: { refresh(): Promise<void> };
}

/**
 * The sessions of users who have logged in. Each is a row in the store and a token that is renewed while it is used.
 */
export class Sessions {
  readonly #deps: SessionDeps;
  readonly #store: UserStore;

  constructor(deps: SessionDeps) {
    this.#deps = deps;
    this.#store = deps.store.users;
  }

  /** Rejects with LOGIN_FAILED or TOO_MANY_CALLS. */
  async logIn(
    { name, password, device }: { name: string; password: string; device: string },
    address: string,
  ): Promise<OpenSession> {
    const user = await this.#deps.passwordCheck.userWith(name, password, address);
    return this.open(randomBytes(16).toString('hex'), user, { address, device });
  }

  /** Starts a session of somebody who has proved to be this user. Rejects with LOGIN_FAILED if the id is taken. */
  async open(id: string, user: UserRow, { address, device }: LoginOrigin): Promise<OpenSession> {
    const now = this.#deps.clock.now();
    const session: SessionRow = {
      id,
      name: user.name,
      address: hostOf(address),
      device: device.replaceAll(/\p{C}/gu, '').slice(0, maxDeviceLength),
      stamp: user.stamp,
      createdAt: now,
      usedAt: now,
      endsAt: now + idleMs,
    };
    const token = await this.#sign(session, user);
    if (!(await this.#store.addSession(session, now - keptMs)))
      throw new LtsError('LOGIN_FAILED', 'this login was used before; log in again');
    return { token, session };
  }

  /** Returns a new token for a session that is used. Rejects with NOT_FOUND if it is over. */
  async renew({ name, tokenId }: Requester): Promise<OpenSession> {
    // Only a new login shows that a provider still knows the user, so use does not extend such a session.
    const limits = { idleMs, maxLifetimeMs: providerIn(name) === undefined ? maxLifetimeMs : idleMs };
    const used = await this.#store.useSession(tokenId, this.#deps.clock.now(), limits);
    if (used?.session.name !== name)
      throw new LtsError('NOT_FOUND', 'the token is of no session that goes on; log in again');
    return { token: await this.#sign(used.session, used.user), session: used.session };
  }

  /**
   * Returns the sessions of the caller, or of all users. A token that only has the name of a user has none. Throws
   * NOT_PERMITTED.
   */
  async list({ name, tokenId, administers }: Requester, everyone: boolean): Promise<SessionRow[]> {
    if (everyone && !administers)
      throw new LtsError('NOT_PERMITTED', 'the sessions of other people need the role administer in all groups');
    const now = this.#deps.clock.now();
    const open = (await this.#store.listSessions()).filter((session) => !session.isOver && session.endsAt > now);
    if (everyone) return open;
    const own = open.filter((session) => session.name === name);
    return own.some((session) => session.id === tokenId) ? own : [];
  }

  /** Throws NOT_FOUND, also for sessions of others if the caller may not end them. */
  async end(requester: Requester, sessionId: string): Promise<void> {
    const id = sessionId || requester.tokenId;
    const found = (await this.list(requester, requester.administers)).some((session) => session.id === id);
    if (!found) throw new LtsError('NOT_FOUND', 'there is no such session; it may have ended already');
    await this.#store.endSession(id);
    await this.#deps.revoked.refresh();
  }

  #sign({ id, createdAt, endsAt }: SessionRow, { name, roles }: UserRow): Promise<string> {
    const now = this.#deps.clock.now();
    // The issue time is that of the login, so that revoking the tokens of a name ends its sessions, although their
    // tokens are renewed.
    const times = { now, validMs: endsAt - now, issuedAt: createdAt };
    return this.#deps.loginKeys.sign({ name, roles: roles.split(' '), id, ...times });
  }
}
