import type { PartResult } from '../run/runner.js';

/** Results that stay in memory between the two passes, and the size of one beside its texts, in bytes. */
const maxKeptBytes = 32 * 1024 * 1024;
const recordBytes = 200;

/** Reads the page of results at a token. The pages and their results come newest first; the last has no next token. */
export type ReadPage = (token: string) => Promise<{ results: PartResult[]; next: string }>;

interface Page {
  token: string;
  count: number;
  kept: PartResult[] | undefined;
}

/** Turns a list of results round. Pages that do not fit into memory are read twice. */
export async function* oldestFirst(read: ReadPage, keptBytes: number = maxKeptBytes): AsyncIterable<PartResult> {
  const pages: Page[] = [];
  let room = keptBytes;
  let token = '';
  do {
    const { results, next } = await read(token);
    room -= results.reduce((sum, { name, result }) => sum + recordBytes + name.length + result.length, 0);
    // The first page has no token that would hold its place against new parts.
    pages.push({ token, count: results.length, kept: room >= 0 || token === '' ? results : undefined });
    token = next;
  } while (token !== '');
  const nextPage = (): Promise<PartResult[]> | undefined => {
    const page = pages.pop();
    return page && resultsOf(page, read);
  };
  for (let asked = nextPage(); asked !== undefined;) {
    const results = await asked;
    // The next page comes while the caller works on this one.
    asked = nextPage();
    asked?.catch(() => undefined);
    yield* results.toReversed();
  }
}

/** A page that is read again may end earlier or later than the first time. */
async function resultsOf({ token, count, kept }: Page, read: ReadPage): Promise<PartResult[]> {
  const found = kept ?? [];
  for (let at = token; found.length < count && at !== '';) {
    const { results, next } = await read(at);
    found.push(...results);
    at = next;
  }
  return found.slice(0, count);
}
