import { useEffect, useState } from 'preact/hooks';
import { call } from './call.js';
import type { LogLine } from './calls.js';
import { useWatch } from './live.js';
import { textOf } from '../components/dialog.js';

/** Number of lines in the first load, and in the watched page. */
const pageSize = 1_000;
/** Number of earlier lines loaded per request. */
export const earlierLines = 5_000;
const longestPage = 10_000;
const retryMs = 2_000;

/** Selector of a log. Attempt 0 means all attempts. */
export interface LogOf {
  instance_id: string;
  attempt: number;
}

/** Consecutive lines with their page token. The token of a log's first page is empty. */
interface LogPage {
  token: string;
  lines: readonly LogLine[];
}

/** The complete pages, and the token of the growing page. The token is undefined until the end of the log is found. */
interface Known {
  pages: readonly LogPage[];
  token: string | undefined;
}

const startOf = ({ pages, token }: Known): string => pages[0]?.token ?? token ?? '';

/**
 * Watches the end of a growing log, and loads earlier pages on request.
 *
 * @param keptPages number of complete pages kept as the log grows
 */
export function useLogPages(
  log: LogOf,
  keptPages: number,
): { pages: readonly LogPage[]; isLoaded: boolean; failure: string; earlier: (() => void) | undefined } {
  const [known, setKnown] = useState<Known>({ pages: [], token: undefined });
  const [failure, setFailure] = useState('');
  const fail = (error: unknown): void => setFailure(textOf(error));
  useEffect(() => {
    let isLeft = false;
    const findEnd = (): unknown =>
      isLeft ||
      call('AdminService/ListLogs', { ...log, page_size: 1, last: pageSize }).then(
        ({ start_token: token = '' }) => {
          setFailure('');
          if (!isLeft) setKnown({ pages: [], token });
        },
        (error: unknown) => {
          fail(error);
          setTimeout(findEnd, retryMs);
        },
      );
    findEnd();
    return () => {
      isLeft = true;
    };
  }, [log.instance_id, log.attempt]);
  const { token } = known;
  const tail = useWatch(
    'AdminService/ListLogs',
    token === undefined ? undefined : { ...log, page_size: pageSize, page_token: token },
  );
  const { lines = [], next_page_token: next = '' } = (tail.isOld ? undefined : tail.data) ?? {};
  const last = { token: token ?? '', lines };
  useEffect(() => {
    if (next !== '')
      setKnown((now) => (now.token === token ? { pages: [...now.pages, last].slice(-keptPages), token: next } : now));
  }, [next]);
  const start = startOf(known);
  const loadEarlier = async (): Promise<void> => {
    const page = await pageBefore(log, start);
    // Drop the page if a second click has loaded the same lines, or the log has moved on.
    setKnown((now) => (startOf(now) === start ? { ...now, pages: [page, ...now.pages] } : now));
  };
  return {
    pages: [...known.pages, last],
    isLoaded: tail.data !== undefined && !tail.isOld,
    failure: failure || (tail.data ? '' : (tail.failure?.message ?? '')),
    earlier: start === '' ? undefined : () => void loadEarlier().catch(fail),
  };
}

async function pageBefore(log: LogOf, token: string, last = earlierLines): Promise<LogPage> {
  const page = await call('AdminService/ListLogs', { ...log, page_size: longestPage, page_token: token, last });
  // Very long lines may not fit into one page.
  if (page.next_page_token !== undefined && last > 1) return pageBefore(log, token, Math.ceil(last / 10));
  return { token: page.start_token ?? '', lines: page.lines ?? [] };
}

/** Reads a whole log, page by page. */
export async function* wholeLog(log: LogOf): AsyncGenerator<readonly LogLine[]> {
  let token = '';
  do {
    const page = await call('AdminService/ListLogs', { ...log, page_size: longestPage, page_token: token });
    yield page.lines ?? [];
    token = page.next_page_token ?? '';
  } while (token !== '');
}
