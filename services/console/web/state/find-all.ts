import { t } from '../texts/texts.ts';
import { call, CallError } from './call.ts';
import type { Request, Run, Schedule } from './calls.ts';

/** Maximum number of runs or schedules that a page changes one by one. */
const maxFoundItems = 10_000;

async function findAll<T>(
  read: (token: string) => Promise<{ next_page_token?: string; items: readonly T[] }>,
): Promise<T[]> {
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
    return { ...page, items: page.instances ?? [] };
  });
}

/** Reads the matching schedules of all pages. */
export function findSchedules(filter: Request<'ScheduleService/ListSchedules'>): Promise<Schedule[]> {
  return findAll(async (token) => {
    const page = await call('ScheduleService/ListSchedules', { ...filter, page_size: 1_000, page_token: token });
    return { ...page, items: page.schedules ?? [] };
  });
}
