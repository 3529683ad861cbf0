import { useEffect, useState } from 'preact/hooks';
import { confirmedActionCount, errorText } from '../components/dialog.tsx';
import { call, CallError } from '../state/call.ts';
import type { Request, Response } from '../state/calls.ts';
import { connection, type Watched } from '../state/live.ts';
import { t } from '../texts/texts.ts';

type ListMethod = 'ScheduleService/ListSchedules' | 'StatisticsService/ListTypes';

/** Maximum number of rows that the browser sorts. */
const maxSortedRows = 20_000;
/** Pause between two reads. It is shorter than the minute after which a schedule is shown as overdue. */
const pauseMs = 30_000;

/** Reads all pages of a list, and returns them as one page. */
async function readAll<M extends ListMethod>(method: M, request: Request<M>): Promise<Response<M>> {
  const field = method === 'ScheduleService/ListSchedules' ? 'schedules' : 'types';
  const rows: unknown[] = [];
  let token = '';
  do {
    const page: { schedules?: unknown[]; types?: unknown[]; next_page_token?: string } = await call(method, {
      ...request,
      page_size: 1_000,
      page_token: token,
    });
    rows.push(...(page[field] ?? []));
    if (rows.length > maxSortedRows)
      throw new CallError({
        code: 'out_of_range',
        reason: 'INVALID_ARGUMENT',
        message: t.tooManyToSort(maxSortedRows),
      });
    token = page.next_page_token ?? '';
  } while (token !== '');
  return { [field]: rows } as Response<M>;
}

/**
 * Returns the whole list if `isWanted`, and otherwise its watched first page. A list of one page needs no further call.
 * A longer one is read again after each pause, and after each action of the user.
 */
export function useWholeList<M extends ListMethod>(
  method: M,
  request: Request<M>,
  first: Watched<Response<M>>,
  isWanted: boolean,
): Watched<Response<M>> {
  const key = isWanted && first.data?.next_page_token ? JSON.stringify(request) : '';
  const [whole, setWhole] = useState<Watched<Response<M>> & { key: string }>();
  const isPaused = connection.value.state === 'paused';
  useEffect(() => {
    if (key === '') return undefined;
    const reading = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async (): Promise<void> => {
      clearTimeout(timer);
      if (document.hidden) return;
      const result = await readAll(method, request).then(
        (data) => ({ data, failure: undefined }),
        (error: unknown) => ({
          data: undefined,
          failure:
            error instanceof CallError ? error.failure : { code: 'unknown', reason: '', message: errorText(error) },
        }),
      );
      if (reading.signal.aborted) return;
      setWhole({ ...result, key, failedAt: Date.now(), isOld: false });
      clearTimeout(timer);
      if (!isPaused) timer = setTimeout(() => void read(), pauseMs);
    };
    document.addEventListener('visibilitychange', () => void read(), { signal: reading.signal });
    void read();
    return () => {
      reading.abort();
      clearTimeout(timer);
    };
  }, [key, isPaused, confirmedActionCount.value]);
  if (key === '' || first.failure !== undefined) return first;
  // Until the list is read, its first page stays in grey.
  return whole?.key === key ? whole : { ...first, isOld: true };
}
