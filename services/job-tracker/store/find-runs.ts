import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { maxRepeats } from '../../../shared/job/repeats.ts';
import { rerunIdOf } from './rerun-id.ts';
import type { InstanceFilter, InstanceRow, WithStatus } from './status-store.ts';

export type RunFilter = Pick<InstanceFilter, 'nodeGroup' | 'states'> & Partial<InstanceFilter>;

/** Reads all runs that a filter selects, the newest arrival first, page by page. Leaves out parts by default. */
export async function* runPages(
  store: WithStatus<'listInstances'>,
  filter: RunFilter,
  limit = 1_000,
  { withParts = false } = {},
): AsyncGenerator<InstanceRow[]> {
  let { before } = filter;
  do {
    const page = await store.status.listInstances({ taskId: '', ...filter, before, limit });
    yield page.rows.filter(({ parent }) => withParts || parent === undefined);
    before = page.nextBefore;
  } while (before !== undefined);
}

/** Returns the newest `count` runs that a filter selects, or as many as `maxPages` pages have. */
export async function newestRuns(
  store: WithStatus<'listInstances'>,
  filter: RunFilter,
  count: number,
  maxPages = Infinity,
): Promise<InstanceRow[]> {
  const runs: InstanceRow[] = [];
  let pages = 0;
  // Without a task, the newest rows may be many parts.
  for await (const rows of runPages(store, filter, filter.taskId ? count : Math.max(count, 100))) {
    runs.push(...rows);
    if (runs.length >= count || ++pages >= maxPages) break;
  }
  return runs.slice(0, count);
}

/** Lists runs, each followed by the chain of its reruns. */
export async function withReruns(
  store: WithStatus<'findInstance'>,
  rows: readonly InstanceRow[],
): Promise<InstanceRow[]> {
  const all = new Map<string, InstanceRow>();
  for (const row of rows)
    for (let each: InstanceRow | undefined = row; each !== undefined && !all.has(each.id);) {
      all.set(each.id, each);
      each = each.endedAt === 0 ? undefined : await store.status.findInstance({ id: rerunIdOf(each) });
    }
  return [...all.values()];
}

/** Lists a run that was read with its job, and the chain of runs that it repeats as far as they are kept, newest first. */
export async function withRepeated(store: WithStatus<'findInstance'>, row: InstanceRow): Promise<InstanceRow[]> {
  const runs: InstanceRow[] = [];
  for (let run: InstanceRow | undefined = row; run?.nodeGroup === row.nodeGroup && runs.length < maxRepeats;) {
    runs.push(run);
    const id: string = decodeJob(run.job ?? Buffer.alloc(0)).repeats;
    run = id === '' ? undefined : await store.status.findInstance({ id });
  }
  return runs;
}
