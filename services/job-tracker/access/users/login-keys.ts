import type { JWK } from 'jose';
import { loginIssuer } from '../../../../shared/access/tokens/claims.ts';
import type { TokenContent } from '../../../../shared/access/tokens/signing.ts';
import type { TokenChecks } from '../../../../shared/access/tokens/token-checks.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { UserStore } from '../../store/user-store.ts';

/**
 * The key that signs the tokens of users who log in. It is in the store, so that all trackers have the same one, and it
 * is made by the first tracker with an access folder.
 */
export class LoginKeys {
  readonly #store: Pick<UserStore, 'keepKey'>;
  readonly #log: Logger;
  #tokens: Pick<TokenChecks, 'setSessionKeys'> | undefined;
  #secret: JWK | undefined;
  #isStale = true;

  constructor({ store, log }: { store: { users: Pick<UserStore, 'keepKey'> }; log: Logger }) {
    this.#store = store.users;
    this.#log = log;
  }

  /** Whether this tracker asks its callers for tokens. */
  get isNeeded(): boolean {
    return this.#tokens !== undefined;
  }

  /** The public key, for all who check tokens. None if no tokens are needed. */
  get publicKeys(): JWK[] {
    if (this.#secret === undefined) return [];
    const { d: _secret, ...shared } = this.#secret;
    return [{ ...shared, use: 'sig' }];
  }

  /** Lets this server accept the tokens. */
  follow(tokens: Pick<TokenChecks, 'setSessionKeys'>): Promise<void> {
    this.#tokens = tokens;
    return this.refresh();
  }

  /** Makes the next refresh read the key again. */
  invalidate(): void {
    this.#isStale = true;
  }

  /** Reads or makes the key, unless it is known. */
  async refresh(): Promise<void> {
    if (this.#tokens === undefined || !this.#isStale) return;
    try {
      const stored = await this.#store.keepKey('');
      this.#secret = JSON.parse(stored === '' ? await this.#make() : stored) as JWK;
      this.#isStale = false;
      this.#tokens.setSessionKeys(this.publicKeys);
    } catch (error) {
      this.#log.warn('access.no_login_key', { error });
    }
  }

  async sign(content: TokenContent): Promise<string> {
    await this.refresh();
    if (this.#secret === undefined)
      throw new LtsError('STORE_FAILED', 'the store does not give the key that signs tokens; try again');
    const { makeToken } = await import('../../../../shared/access/tokens/signing.ts');
    return makeToken(this.#secret, { ...content, issuer: loginIssuer });
  }

  async #make(): Promise<string> {
    const { makeSigningKeys } = await import('../../../../shared/access/tokens/signing.ts');
    return this.#store.keepKey(JSON.stringify((await makeSigningKeys()).secret));
  }
}
