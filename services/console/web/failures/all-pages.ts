import { groupsFor } from '../components/bulk-actions.tsx';
import { call } from '../state/call.ts';
import type { Request, Run } from '../state/calls.ts';

type PagedChange = 'JobService/DismissFailures' | 'JobService/RunBackoffsNow';

/** Makes a call for each group, page by page, and returns the runs of all replies. No groups means all groups. */
export async function runsOfAllPages<M extends PagedChange>(
  method: M,
  groups: readonly string[],
  request: Request<M>,
): Promise<Run[]> {
  const runs: Run[] = [];
  for (const group of await groupsFor(groups)) {
    let token = '';
    do {
      const page = await call<PagedChange>(method, { ...request, node_group: group, page_token: token });
      runs.push(...(page.instances ?? []));
      token = page.next_page_token ?? '';
    } while (token !== '');
  }
  return runs;
}
