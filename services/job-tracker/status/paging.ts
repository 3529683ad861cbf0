import { LtsError } from '../../../shared/errors/lts-error.js';
import { quoted } from '../../../shared/errors/quoted.js';

/** Returns the size of a page, or another count that `field` limits. Throws INVALID_ARGUMENT. */
export function pageSize(asked: number, usual: number, max: number, field = 'page_size'): number {
  if (asked < 0 || asked > max)
    throw new LtsError('INVALID_ARGUMENT', `${field} is ${asked}; use 1 to ${max}, or 0 for ${usual}`);
  return asked === 0 ? usual : asked;
}

/** Returns where a page begins, or undefined for the first one. Throws INVALID_ARGUMENT. */
export function pageToken(token: string): number | undefined {
  if (token === '') return undefined;
  const value = Number(token);
  if (!/^\d{1,16}$/.test(token) || !Number.isSafeInteger(value))
    throw new LtsError('INVALID_ARGUMENT', `page_token is ${quoted(token)}; use next_page_token of the page before`);
  return value;
}
