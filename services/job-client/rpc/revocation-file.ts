import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import type { Revocation } from '../../../shared/access/tokens/revocations.ts';

const schema = z.array(z.object({ name: z.string(), tokenId: z.string(), revokedAt: z.number() }));

/** Keeps the revoked tokens for a gateway that starts while no tracker answers. */
export class RevocationFile {
  readonly #path: string;
  #written = '';

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns undefined if the file is missing or damaged. */
  read(): Revocation[] | undefined {
    try {
      return schema.parse(JSON.parse(readFileSync(this.#path, 'utf8')));
    } catch {
      return undefined;
    }
  }

  write(revoked: readonly Revocation[]): void {
    const text = JSON.stringify(revoked);
    if (text === this.#written) return;
    const next = `${this.#path}.${process.pid}`;
    writeFileSync(next, text, { flush: true });
    renameSync(next, this.#path);
    this.#written = text;
  }
}
