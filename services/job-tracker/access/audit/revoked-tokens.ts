import type { Revocation, Revocations } from '../../../../shared/access/tokens/revocations.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { WithAudit } from '../../store/audit-store.ts';
import type { UserStore } from '../../store/user-store.ts';

/** Maximum number of revocations. All servers keep them in memory. */
const maxRevocations = 10_000;

const textForm = /^\P{C}{0,256}$/u;

type RevocationStore = WithAudit<'revoke' | 'listRevocations'> & { users: Pick<UserStore, 'listSessions'> };

/** The revoked tokens of the cluster. They are in the store, because they must outlive every process. */
export class RevokedTokens {
  readonly #store: RevocationStore;
  readonly #clock: Clock;
  readonly #log: Logger;
  #known: Revocations | undefined;

  constructor({ store, clock, log }: { store: RevocationStore; clock: Clock; log: Logger }) {
    this.#store = store;
    this.#clock = clock;
    this.#log = log;
  }

  /** Keeps the revocations up to date with which this server checks tokens. */
  async follow(known: Revocations): Promise<void> {
    this.#known = known;
    known.set(await this.list());
  }

  /** Reads the revocations that other trackers have stored. */
  async refresh(): Promise<void> {
    if (this.#known === undefined) return;
    try {
      this.#known.set(await this.list());
    } catch (error) {
      this.#log.warn('store.failed', { operation: 'listRevocations', error });
    }
  }

  /** Returns the revoked tokens, including those of ended sessions. */
  async list(): Promise<Revocation[]> {
    const sessions = await this.#store.users.listSessions();
    const over = sessions.filter(({ isOver, endsAt }) => isOver && endsAt > this.#clock.now());
    const ended = over.map(({ id, usedAt }) => ({ name: '', tokenId: id, revokedAt: usedAt }));
    return [...(await this.#store.audit.listRevocations()), ...ended].toSorted((a, b) => b.revokedAt - a.revokedAt);
  }

  /** Stores a revocation. Throws INVALID_ARGUMENT. */
  async revoke({ name, tokenId }: Omit<Revocation, 'revokedAt'>): Promise<Revocation> {
    if ((name === '') === (tokenId === ''))
      throw new LtsError('INVALID_ARGUMENT', 'give the name of the tokens, or the token_id of one');
    if (!textForm.test(name) || !textForm.test(tokenId))
      throw new LtsError(
        'INVALID_ARGUMENT',
        'name and token_id have at most 256 characters, without control characters',
      );
    if ((await this.#store.audit.listRevocations()).length >= maxRevocations)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `${maxRevocations.toLocaleString('en-US')} tokens are revoked already; make a new authority with "lts access init"`,
      );
    const revocation = { name, tokenId, revokedAt: this.#clock.now() };
    await this.#store.audit.revoke(revocation);
    await this.refresh();
    return revocation;
  }
}
