import type { InstanceRow } from '../../store/status-store.ts';

/** Reads the matching runs that arrived before a sequence number, newest first. */
export type ReadPage = (before: number | undefined) => Promise<{ rows: InstanceRow[]; nextBefore: number | undefined }>;

/** The place of the search, then the first and last sequence number of each page that is left. */
export const tokenForm = /^\d{0,15}(_\d{1,15}-\d{1,15})*$/;

/**
 * Yields runs oldest first from a store that lists them newest first. It searches to the end and notes the range of each
 * page, then reads the pages again in reverse. Runs that arrive meanwhile, such as the reruns, are in no range.
 */
export class RerunOrder {
  readonly #read: ReadPage;
  /** Sequence number before which the search goes on. Undefined at its start, and 0 after its end. */
  #searchBefore: number | undefined;
  /** The ranges that are left, oldest last. */
  readonly #ranges: { first: number; last: number }[];
  /** The rest of the oldest range, if it is read. */
  #rows: InstanceRow[] = [];

  constructor(read: ReadPage, token: string) {
    const [place, ...ranges] = token.split('_');
    this.#read = read;
    this.#searchBefore = place ? Number(place) : undefined;
    this.#ranges = ranges
      .map((range) => range.split('-').map(Number))
      .map(([first = 0, last = 0]) => ({ first, last }));
  }

  /** The position after the last call of `next`. Empty at the end. */
  get token(): string {
    const token = [this.#searchBefore, ...this.#ranges.map(({ first, last }) => `${first}-${last}`)].join('_');
    return token === '0' ? '' : token;
  }

  /** Returns the next runs, at most `max`. There are none while the search goes on. */
  async next(max: number): Promise<InstanceRow[]> {
    if (this.#searchBefore !== 0) await this.#search();
    const range = this.#ranges.at(-1);
    if (this.#searchBefore !== 0 || range === undefined) return [];
    if (this.#rows.length === 0)
      for (let before = range.last + 1; before > range.first;) {
        const { rows, nextBefore = 0 } = await this.#read(before);
        this.#rows.unshift(...rows.filter(({ seq }) => seq >= range.first).toReversed());
        before = nextBefore;
      }
    const taken = this.#rows.splice(0, max);
    const [following] = this.#rows;
    if (following === undefined) this.#ranges.pop();
    else range.first = following.seq;
    return taken;
  }

  async #search(): Promise<void> {
    const { rows, nextBefore = 0 } = await this.#read(this.#searchBefore);
    this.#searchBefore = nextBefore;
    if (rows.length === 0) return;
    this.#ranges.push({ first: rows.at(-1)?.seq ?? 0, last: rows[0]?.seq ?? 0 });
    this.#rows = rows.toReversed();
  }
}
