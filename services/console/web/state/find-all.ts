import { hasNewerFilter } from '../../../../shared/job/require-filtered.js';
import { t } from '../texts/texts.js';
import { call, CallError, type Failure } from './call.js';
import type { Request, Run, Schedule } from './calls.js';
import type { Watched } from './live.js';

/** Maximum number of runs or schedules that a page changes one by one. */
const maxFoundItems = 10_000;

type Search = Pick<Request<'ScheduleService/ListSchedules'>, 'text' | 'overdue' | 'by_next_time' | 'failing'> &
  Pick<Request<'AdminService/ListInstances'>, 'limit_key' | 'failure_state' | 'in_backoff' | 'min_duration'>;

interface Page {
  filtered?: boolean;
  all_filters_applied?: boolean;
  next_page_token?: string;
}

/** Returns a failure if the server ignored the search, as older servers do for some filters. */
function ignoredSearchFailure(page: Page, search: Search): Failure | undefined {
  const { text, overdue, by_next_time: byTime, failing } = search;
  if (hasNewerFilter(search) && page.all_filters_applied !== true)
    return { code: 'unimplemented', reason: 'UNSUPPORTED', message: t.search.tooOld('0.25.0') };
  const isIgnored = page.filtered !== true && Boolean(text || overdue || byTime || failing);
  return isIgnored
    ? { code: 'unimplemented', reason: 'UNSUPPORTED', message: t.search.tooOld(failing ? '0.22.0' : '0.14.0') }
    : undefined;
}

/** Returns the page. Throws if its server has ignored the search. */
export function requireSearched<P extends Page>(page: P, search: Search): P {
  const failure = ignoredSearchFailure(page, search);
  if (failure !== undefined) throw new CallError(failure);
  return page;
}

/** Turns a page whose server has ignored the search into a failure. */
export function failIfSearchIgnored<P extends Page>(watched: Watched<P>, search: Search): Watched<P> {
  const { data, isOld, failure } = watched;
  return data === undefined || isOld ? watched : { ...watched, failure: failure ?? ignoredSearchFailure(data, search) };
}

async function findAll<T>(read: (token: string) => Promise<Page & { items: readonly T[] }>): Promise<T[]> {
  const found: T[] = [];
  let token = '';
  do {
    const page = await read(token);
    found.push(...page.items);
    if (found.length > maxFoundItems)
      throw new CallError({
        code: 'invalid_argument',
        reason: 'INVALID_ARGUMENT',
        message: t.search.tooMany(maxFoundItems),
      });
    token = page.next_page_token ?? '';
  } while (token !== '');
  return found;
}

/** Reads the matching runs of all pages. */
export function findRuns(filter: Request<'AdminService/ListInstances'>): Promise<Run[]> {
  return findAll(async (token) => {
    const page = await call('AdminService/ListInstances', { ...filter, page_size: 1_000, page_token: token });
    return { ...requireSearched(page, filter), items: page.instances ?? [] };
  });
}

/** Reads the matching schedules of all pages. */
export function findSchedules(filter: Request<'ScheduleService/ListSchedules'>): Promise<Schedule[]> {
  return findAll(async (token) => {
    const page = await call('ScheduleService/ListSchedules', { ...filter, page_size: 1_000, page_token: token });
    return { ...requireSearched(page, filter), items: page.schedules ?? [] };
  });
}
