import { signal } from '@preact/signals';
import { call } from './call.ts';
import { type Request, type Response } from './calls.ts';
import { keepingPage } from './keep-page.ts';

/** A bulk retry of failed runs. All fields are in the URL of its page. */
export interface Rerun {
  groups: readonly string[];
  filter: Pick<Request<'JobService/RetryJobs'>, 'task_id' | 'type' | 'task_tracker' | 'cause'>;
  /** Range of end times that selects the runs. */
  endedFrom: number;
  endedBefore: number;
  /** Start time of the retry. Its new runs are accepted after it. */
  since: number;
  /** Number of failed runs that were found. */
  count: number;
  /** Whether the runs also repeat the work that has succeeded. */
  isFromStart?: boolean;
}

/** Number of refused retries, by reason. */
export type Refused = Readonly<Record<string, number>>;

/** Progress of a bulk retry in this browser. */
export interface Progress {
  state: 'starting' | 'done' | 'stopped';
  refused: Refused;
}

/** Bulk retries that this browser has started, by start time. They continue while other pages are open. */
export const progressOf = signal<ReadonlyMap<number, Progress>>(new Map());

/** The start times of those that the user has stopped. */
const stopped = new Set<number>();

/** States that count as failed, as in the list of failed runs. */
export const failedStates = ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_LOST', 'INSTANCE_STATE_MISSED'] as const;
/** Refusal reasons that would hit all further jobs too, until the condition clears. */
export const blockingReasons: readonly string[] = ['BACKLOG_FULL', 'DISK_LOW', 'TOO_MANY_CALLS'];

/** Builds the RetryJobs request for one group. */
export function requestOf(
  { filter, endedFrom, endedBefore, isFromStart }: Omit<Rerun, 'groups' | 'since' | 'count'>,
  group: string,
): Request<'JobService/RetryJobs'> {
  return {
    ...filter,
    node_group: group,
    states: [...failedStates],
    ended_from: endedFrom,
    ended_before: endedBefore,
    from_start: isFromStart === true,
  };
}

/** Makes the call page by page, and yields each answer. */
export async function* retryPages(
  request: Request<'JobService/RetryJobs'>,
): AsyncGenerator<Response<'JobService/RetryJobs'>> {
  let token = '';
  do {
    const page = await call('JobService/RetryJobs', { ...request, page_token: token });
    yield page;
    token = page.next_page_token ?? '';
  } while (token !== '');
}

/** Calls back with each page of an answer. Ends early when `take` returns false. */
export async function eachPage(
  request: Request<'JobService/RetryJobs'>,
  take: (page: Response<'JobService/RetryJobs'>) => boolean,
): Promise<boolean> {
  for await (const page of retryPages(request)) if (!take(page)) return false;
  return true;
}

/**
 * Retries the runs page by page. A repeated call runs nothing twice, so any browser with the URL can continue the work.
 * `force` is not in the URL, because it is only for the person who has seen the plan.
 */
export function startRuns(rerun: Rerun, before: Refused = {}, force = false): Promise<void> {
  stopped.delete(rerun.since);
  return keepingPage(() => startPages(rerun, before, force));
}

/** Starts no further page of a bulk retry. */
export function stopRuns({ since }: Rerun): void {
  stopped.add(since);
}

async function startPages(rerun: Rerun, before: Refused, force: boolean): Promise<void> {
  const { since, groups } = rerun;
  const refused: Record<string, number> = { ...before };
  const setProgress = (state: Progress['state']): void => {
    progressOf.value = new Map([...progressOf.value, [since, { state, refused: { ...refused } }]]);
  };
  setProgress('starting');
  try {
    for (const group of groups) {
      const isDone = await eachPage({ ...requestOf(rerun, group), force }, ({ jobs = [] }) => {
        const reasons = jobs.flatMap(({ outcome, reason = '' }) =>
          outcome === 'RETRY_OUTCOME_REJECTED'
            ? [reason]
            : outcome === 'RETRY_OUTCOME_DUPLICATE_IGNORED'
              ? ['TASK_WAITS']
              : [],
        );
        for (const reason of reasons) refused[reason] = (refused[reason] ?? 0) + 1;
        setProgress('starting');
        return !stopped.has(since) && !reasons.some((reason) => blockingReasons.includes(reason));
      });
      if (!isDone) return setProgress('stopped');
    }
    setProgress('done');
  } catch (error) {
    setProgress('stopped');
    throw error;
  }
}
