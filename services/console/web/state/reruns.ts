import { signal } from '@preact/signals';
import { call } from './call.js';
import { type Request, type Response } from './calls.js';

/** Failed runs that are run again together. All of it stands in the address of their page. */
export interface Rerun {
  groups: readonly string[];
  filter: Pick<Request<'JobService/RetryJobs'>, 'task_id' | 'type' | 'task_tracker' | 'cause'>;
  /** Which runs, by their end. */
  endedFrom: number;
  endedBefore: number;
  /** New runs are accepted since this time. */
  since: number;
  /** Number of failed runs that were found. */
  count: number;
}

/** Number of jobs that do not run again, by the reason. */
export type Refused = Readonly<Record<string, number>>;

/** How far this browser is with the start of the runs. */
export interface Progress {
  state: 'starting' | 'done' | 'stopped';
  refused: Refused;
}

/** What this browser has begun, by the time of its beginning. It goes on while other pages are open. */
export const progressOf = signal<ReadonlyMap<number, Progress>>(new Map());

/** States in which runs have failed, as the list of failed runs has them. */
export const failedStates = ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_LOST', 'INSTANCE_STATE_MISSED'] as const;
/** Refusals that all further jobs would meet as well, until something changes. */
export const passing: readonly string[] = ['BACKLOG_FULL', 'DISK_LOW', 'TOO_MANY_CALLS'];

/** The search for the failed runs of a group. */
export function requestOf(
  { filter, endedFrom, endedBefore }: Omit<Rerun, 'groups' | 'since' | 'count'>,
  group: string,
): Request<'JobService/RetryJobs'> {
  return {
    ...filter,
    node_group: group,
    states: [...failedStates],
    ended_from: endedFrom,
    ended_before: endedBefore,
  };
}

/** Calls back with each page of an answer. Ends early when `take` returns false. */
export async function eachPage(
  request: Request<'JobService/RetryJobs'>,
  take: (page: Response<'JobService/RetryJobs'>) => boolean,
): Promise<boolean> {
  let token = '';
  do {
    const page = await call('JobService/RetryJobs', { ...request, page_token: token });
    if (!take(page)) return false;
    token = page.next_page_token ?? '';
  } while (token !== '');
  return true;
}

/**
 * Starts the runs, step by step. A repeated step runs nothing twice, so whoever has the address can go on with what another
 * browser has left.
 */
export async function startRuns(rerun: Rerun, before: Refused = {}): Promise<void> {
  const { since, groups } = rerun;
  const refused: Record<string, number> = { ...before };
  const note = (state: Progress['state']): void => {
    progressOf.value = new Map([...progressOf.value, [since, { state, refused: { ...refused } }]]);
  };
  note('starting');
  try {
    for (const group of groups) {
      const isDone = await eachPage(requestOf(rerun, group), ({ jobs = [] }) => {
        const reasons = jobs.flatMap(({ outcome, reason = '' }) =>
          outcome === 'RETRY_OUTCOME_REJECTED'
            ? [reason]
            : outcome === 'RETRY_OUTCOME_DUPLICATE_IGNORED'
              ? ['TASK_WAITS']
              : [],
        );
        for (const reason of reasons) refused[reason] = (refused[reason] ?? 0) + 1;
        note('starting');
        return !reasons.some((reason) => passing.includes(reason));
      });
      if (!isDone) return note('stopped');
    }
    note('done');
  } catch (error) {
    note('stopped');
    throw error;
  }
}
