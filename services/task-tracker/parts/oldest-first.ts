import type { PartResult } from '../run/runner.ts';

/** Maximum size of the results cached between the two passes, and the overhead of one result, in bytes. */
const maxKeptBytes = 32 * 1024 * 1024;
const recordBytes = 200;
/** Maximum number of segments that are read ahead, which hides the round trips of a slow network. */
const maxPrefetched = 6;

/** Reads the page of results at a token. The pages and their results come newest first; the last has no next token. */
export type ReadPage = (token: string) => Promise<{ results: PartResult[]; next: string }>;

/** The results after a token, down to one part or to the end. */
interface Segment {
  token: string;
  lastId: string | undefined;
  kept?: PartResult[] | undefined;
}

/**
 * Reverses a list of results. It is read down to the newest cursor to find its pages, and pages that do not fit into
 * memory are read twice.
 *
 * @param cursors ids of parts, oldest first, that are tokens of the list too. Each is about a page from the next
 */
export async function* oldestFirst(
  read: ReadPage,
  cursors: readonly string[],
  keptBytes: number = maxKeptBytes,
): AsyncIterable<PartResult> {
  const segments: Segment[] = [];
  let room = keptBytes;
  for await (const { token, results } of pagesOf({ token: '', lastId: cursors.at(-1) }, read)) {
    room -= bytesOf(results);
    // The first page is always kept, because it has no token that is stable against new parts.
    const kept = room >= 0 || token === '' ? results : undefined;
    if (results.length > 0) segments.push({ token, lastId: results.at(-1)?.instanceId, kept });
  }
  for (const [at, token] of [...cursors.entries()].toReversed()) segments.push({ token, lastId: cursors[at - 1] });
  const asked: Promise<PartResult[]>[] = [];
  const prefetch = (count: number): void => {
    while (asked.length < count && segments.length > 0) {
      const results = resultsOf(segments.pop() as Segment, read);
      results.catch(() => undefined);
      asked.push(results);
    }
  };
  for (prefetch(1); asked.length > 0;) {
    const results = (await asked.shift()) ?? [];
    prefetch(bytesOf(results) * maxPrefetched < keptBytes ? maxPrefetched : 1);
    yield* results.toReversed();
  }
}

function bytesOf(results: readonly PartResult[]): number {
  return results.reduce((sum, { name, result }) => sum + recordBytes + name.length + result.length, 0);
}

async function resultsOf(segment: Segment, read: ReadPage): Promise<PartResult[]> {
  if (segment.kept !== undefined) return segment.kept;
  const all: PartResult[] = [];
  for await (const { results } of pagesOf(segment, read)) all.push(...results);
  return all;
}

/** Yields the pages of a segment. A page that is read again may end earlier or later than the first time. */
async function* pagesOf(segment: Segment, read: ReadPage): AsyncIterable<{ token: string; results: PartResult[] }> {
  for (let { token } = segment; ;) {
    const { results, next } = await read(token);
    const end = results.findIndex(({ instanceId }) => instanceId === segment.lastId);
    yield { token, results: end < 0 ? results : results.slice(0, end + 1) };
    if (end >= 0 || next === '') return;
    token = next;
  }
}
