/** Tokens that are no longer valid: one by its id, or all of a name that were made up to a moment. */
export interface Revocation {
  name: string;
  /** Id of the token. Empty for all tokens of the name. */
  tokenId: string;
  /** Milliseconds since 1970 UTC. */
  revokedAt: number;
}

/** The revoked tokens of a cluster, as far as this process knows them. */
export class Revocations {
  #names: ReadonlyMap<string, number> = new Map();
  #ids: ReadonlySet<string> = new Set();

  set(all: readonly Revocation[]): void {
    const names = new Map<string, number>();
    for (const { name, tokenId, revokedAt } of all)
      if (tokenId === '') names.set(name, Math.max(revokedAt, names.get(name) ?? 0));
    this.#names = names;
    this.#ids = new Set(all.flatMap(({ tokenId }) => (tokenId === '' ? [] : [tokenId])));
  }

  /** Whether a token is revoked. `issuedAt` is in milliseconds; 0 means unknown. */
  has({ name, tokenId, issuedAt }: { name: string; tokenId: string; issuedAt: number }): boolean {
    const revokedAt = this.#names.get(name);
    return (revokedAt !== undefined && issuedAt <= revokedAt) || (tokenId !== '' && this.#ids.has(tokenId));
  }
}
