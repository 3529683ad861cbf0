/** Sizes and tokens of the pages of lists. */
import { invalidField } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';

/** Returns the size of a page, or another amount that `field` asks for, lowered to the maximum. Throws INVALID_ARGUMENT. */
export function pageSize(asked: number, usual: number, max: number, field = 'page_size'): number {
  if (asked < 0) throw invalidField(field, `${field} is ${asked}; use 0 to ${max}`);
  return asked === 0 ? usual : Math.min(asked, max);
}

/** Returns where a page begins, or undefined for the first one. Throws INVALID_ARGUMENT. */
export function pageToken(token: string): number | undefined {
  if (token === '') return undefined;
  const value = Number(token);
  if (!/^\d{1,16}$/.test(token) || !Number.isSafeInteger(value))
    throw invalidField('page_token', `page_token is ${quoted(token)}; use next_page_token of the page before`);
  return value;
}

/** Returns a page of a list that each call computes anew, and the number of the entries after it. */
export function pageOf<T>(
  all: readonly T[],
  token: string,
  size: number,
): { page: T[]; more: number; nextToken: string } {
  const end = (pageToken(token) ?? 0) + size;
  const more = Math.max(0, all.length - end);
  return { page: all.slice(end - size, end), more, nextToken: more > 0 ? String(end) : '' };
}

/** The place of an entry in a queue that lists its dead entries first. */
export interface QueuePlace {
  dead: boolean;
  seq: number;
}

/** The place before all entries. */
export const queueStart: QueuePlace = { dead: true, seq: 0 };

/** Returns the sequence number after which the dead entries, or the others, follow a place. */
export function seqAfter(place: QueuePlace, dead: boolean): number {
  if (place.dead === dead) return place.seq;
  return dead ? Number.MAX_SAFE_INTEGER : 0;
}

/** Reads a page of such a queue. Entries that leave the queue do not shift the later pages. */
export async function queuePage<T extends QueuePlace>(
  { page_size: asked, page_token: token }: { page_size: number; page_token: string },
  read: (limit: number, after: QueuePlace) => T[] | Promise<T[]>,
): Promise<{ page: T[]; nextToken: string }> {
  const [size, seq] = [pageSize(asked, 100, 1_000), pageToken(token.replace(/^d(?=\d)/, ''))];
  const rows = await read(size + 1, seq === undefined ? queueStart : { dead: token.startsWith('d'), seq });
  const last = rows.length > size ? rows[size - 1] : undefined;
  return { page: rows.slice(0, size), nextToken: last === undefined ? '' : `${last.dead ? 'd' : ''}${last.seq}` };
}
