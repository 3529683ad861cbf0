import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { filterOf } from '../components/run-filters.tsx';
import { route } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num, type Request, type Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';

/** Minimum runs on a page. With fewer, the search continues. */
const minRunsOnPage = 30;
/** Maximum further calls, after which the user must ask for more. */
const maxFurtherCalls = 40;
/** Maximum number of runs that a page gathers while it stays open. */
const maxKeptRuns = 500;

/** Results of the search beyond the first page. */
export interface ContinuedSearch {
  runs: readonly Run[];
  next: string;
  /** Search boundary: all runs accepted after this time have been searched. */
  searched: number;
  isSearching: boolean;
  stop: () => void;
}

/** Continues the search while the first page is nearly empty, because matching runs can lie far back. */
export function useContinuedSearch(first: readonly Run[], next: string, searched: number): ContinuedSearch {
  const [found, setFound] = useState<{ runs: Run[]; next: string; searched: number } | undefined>(undefined);
  const [isStopped, stop] = useState(false);
  const isNeeded = next !== '' && first.length < minRunsOnPage;
  const [begun, begin] = useState(false);
  if (isNeeded && !begun) begin(true);
  useEffect(() => {
    if (!begun || isStopped) return undefined;
    let isUnmounted = false;
    const search = async (): Promise<void> => {
      const filter = filterOf(route.value.query);
      let state = found ?? { runs: [], next, searched };
      for (
        let calls = 0;
        calls < maxFurtherCalls && state.next !== '' && first.length + state.runs.length < minRunsOnPage;
        calls++
      ) {
        const page = await call('AdminService/ListInstances', {
          ...filter,
          page_token: state.next,
          page_size: minRunsOnPage,
        });
        if (isUnmounted) return;
        state = {
          runs: [...state.runs, ...(page.instances ?? [])],
          next: page.next_page_token ?? '',
          searched: Number(page.searched_after ?? state.searched),
        };
        setFound(state);
      }
      stop(true);
    };
    search().catch(() => stop(true));
    return () => {
      isUnmounted = true;
    };
  }, [begun, isStopped]);
  const recent = useKeptRuns(first, searched);
  const runs = useMemo(() => {
    const known = new Set(recent.map((run) => run.instance_id));
    return [...recent, ...(found?.runs.filter((run) => !known.has(run.instance_id)) ?? [])];
  }, [recent, found]);
  return {
    runs,
    next: begun ? (found?.next ?? next) : next,
    searched: found?.searched ?? searched,
    isSearching: begun && !isStopped,
    stop: () => stop(true),
  };
}

/** Watches the newest runs whose task id is the searched text. The index of tasks finds them, however old they are. */
export function useExactRuns({ text, ...filter }: Request<'AdminService/ListInstances'>): readonly Run[] {
  const isWanted = text && !filter.task_id && !filter.parent && !filter.page_token;
  const found = useWatch(
    'AdminService/ListInstances',
    isWanted ? { ...filter, task_id: text, page_size: 5 } : undefined,
  );
  return (isWanted && !found.isOld && found.data?.instances) || [];
}

/** Keeps runs that newer ones have pushed out of the first page, which searches only the newest runs. */
function useKeptRuns(first: readonly Run[], searched: number): readonly Run[] {
  const kept = useRef(first);
  return useMemo(() => {
    const known = new Set(first.map((run) => run.instance_id));
    const passed = kept.current.filter((run) => !known.has(run.instance_id) && num(run.created_at) <= searched);
    return (kept.current = [...first, ...passed].slice(0, maxKeptRuns));
  }, [first, searched]);
}

/** Holds new runs back while the user has scrolled down or selected some, so that nothing moves under the pointer. */
export function useHeldBackRuns(
  runs: readonly Run[],
  hasPicks: boolean,
): { shown: readonly Run[]; held: number; release: () => void } {
  const top = useRef<string | undefined>(undefined);
  const [, redraw] = useState(0);
  const isReading = hasPicks || scrollY > 80;
  const place = runs.findIndex((run) => run.instance_id === top.current);
  const held = isReading && place > 0 ? place : 0;
  if (held === 0) top.current = runs[0]?.instance_id;
  const release = (): void => {
    top.current = undefined;
    scrollTo(0, 0);
    redraw((count) => count + 1);
  };
  return { shown: held === 0 ? runs : runs.slice(held), held, release };
}
