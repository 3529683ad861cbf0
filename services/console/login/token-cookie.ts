import type { Context } from 'hono';
import { deleteCookie, getCookie, setCookie } from 'hono/cookie';
import type { CookieOptions } from 'hono/utils/cookie';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { sessionIdleTimeoutMs } from './callers.ts';

/** Maximum length of one cookie. Browsers silently drop a cookie of more than 4,096 bytes. */
const maxPieceLength = 3_900;
/** Maximum cookies per token. Node.js accepts 16 KiB of headers. */
const maxPieces = 3;

/** Stores the token of a browser in HttpOnly cookies. A long token takes several. */
export class TokenCookie {
  readonly #names: readonly string[];
  readonly #options: CookieOptions;

  constructor(basePath: string) {
    const name = basePath === '/' ? '__Host-lts' : '__Secure-lts';
    this.#names = Array.from({ length: maxPieces }, (_, at) => (at === 0 ? name : `${name}-${at}`));
    this.#options = { httpOnly: true, secure: true, sameSite: 'Strict', path: basePath };
  }

  read(context: Context): string | undefined {
    return this.#names.map((name) => getCookie(context, name) ?? '').join('') || undefined;
  }

  /** Sets the cookies. Throws INVALID_ARGUMENT if the token is too long. */
  write(context: Context, token: string): void {
    const maxLength = maxPieces * maxPieceLength;
    if (token.length > maxLength)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `the token has more than ${maxLength.toLocaleString('en-US')} characters, which a browser cannot send; use one with fewer roles or groups`,
      );
    for (const [at, name] of this.#names.entries()) {
      const piece = token.slice(at * maxPieceLength, (at + 1) * maxPieceLength);
      if (piece !== '') setCookie(context, name, piece, { ...this.#options, maxAge: sessionIdleTimeoutMs / 1_000 });
      else if (getCookie(context, name) !== undefined) deleteCookie(context, name, this.#options);
    }
  }

  clear(context: Context): void {
    for (const name of this.#names) deleteCookie(context, name, this.#options);
  }
}
