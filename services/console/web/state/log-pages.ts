import { useEffect, useState } from 'preact/hooks';
import { call } from './call.ts';
import type { LogLine, Request } from './calls.ts';
import { useWatch } from './live.ts';
import { errorText } from '../components/dialog.tsx';

/** Number of lines in the first load, and in the watched page. */
const pageSize = 1_000;
/** Number of earlier lines loaded per request. */
const earlierLines = 5_000;
const maxPageSize = 10_000;
const retryMs = 2_000;

/** Selector of a log. Attempt 0 means all attempts. */
export interface LogSelector {
  instance_id: string;
  attempt: number;
}

/** Consecutive lines with their page token. The token of a log's first page is empty. */
interface LogPage {
  token: string;
  lines: readonly LogLine[];
}

/** The complete pages, and the token of the growing page. The token is undefined until the end of the log is found. */
interface LoadedLog {
  pages: readonly LogPage[];
  token: string | undefined;
}

const startOf = ({ pages, token }: LoadedLog): string => pages[0]?.token ?? token ?? '';

/**
 * Watches the end of a growing log, and loads earlier pages on request. `start` is the token of the first loaded page.
 *
 * @param keptPages number of complete pages kept as the log grows
 */
export function useLogPages(
  log: LogSelector,
  keptPages: number,
): { pages: readonly LogPage[]; isLoaded: boolean; failure: string; start: string; earlier: (() => void) | undefined } {
  const [known, setKnown] = useState<LoadedLog>({ pages: [], token: undefined });
  const [failure, setFailure] = useState('');
  const fail = (error: unknown): void => setFailure(errorText(error));
  useEffect(() => {
    let isUnmounted = false;
    const findEnd = (): unknown =>
      isUnmounted ||
      call('AdminService/ListLogs', { ...log, page_size: 1, last: pageSize }).then(
        ({ start_token: token = '' }) => {
          setFailure('');
          if (!isUnmounted) setKnown({ pages: [], token });
        },
        (error: unknown) => {
          fail(error);
          setTimeout(findEnd, retryMs);
        },
      );
    findEnd();
    return () => {
      isUnmounted = true;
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
    start,
    earlier: start === '' ? undefined : () => void loadEarlier().catch(fail),
  };
}

async function pageBefore(log: LogSelector, token: string, last = earlierLines): Promise<LogPage> {
  const page = await call('AdminService/ListLogs', { ...log, page_size: maxPageSize, page_token: token, last });
  // Very long lines may not fit into one page.
  if (page.next_page_token !== undefined && last > 1) return pageBefore(log, token, Math.ceil(last / 10));
  return { token: page.start_token ?? '', lines: page.lines ?? [] };
}

/** A filter of ListLogs. */
export type LogFilter = Pick<Request<'AdminService/ListLogs'>, 'text' | 'min_level'>;

/** Reads the matching lines of a log after a token, page by page. Each page has the token of the next, or the empty one. */
export async function* wholeLog(log: LogSelector, filter: LogFilter, after = ''): AsyncGenerator<LogPage> {
  let token = after;
  do {
    const page = await call('AdminService/ListLogs', { ...log, ...filter, page_size: maxPageSize, page_token: token });
    token = page.next_page_token ?? '';
    yield { token, lines: page.lines ?? [] };
  } while (token !== '');
}

/** Loads the lines around one. */
export async function linesAround(log: LogSelector, cursor: string): Promise<LogLine[]> {
  const [before, after] = await Promise.all([
    pageBefore(log, cursor, pageSize / 2),
    call('AdminService/ListLogs', { ...log, page_size: pageSize / 2, page_token: cursor }),
  ]);
  return [...before.lines, ...(after.lines ?? [])];
}
