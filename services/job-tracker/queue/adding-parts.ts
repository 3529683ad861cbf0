/* Reviews retries of parts and shards that have added parts. Those belong to the run, and only their adder can add them again. */
import { decodeJob, readGivenFields } from '../../../shared/grpc/codecs/job-codec.js';
import { partsWithJobs } from './part-pages.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import { withRepeated } from '../store/find-runs.js';
import { contentHashOf } from '../../../shared/workflow/part-content.js';

type Store = WithStatus<'findInstance' | 'listByIds' | 'findJobs' | 'findInstances'>;

/** A caller waits for these reads. Parts of parts are listed by a hash, so the first ones are a random sample. */
const maxListedParts = 10_000;

interface Adder {
  row: InstanceRow;
  /** Whether it had saved a checkpoint when it added a part, or is at-most-once. */
  hasOwnWork: boolean;
}

/** Returns a text if a failed part has added parts. Its retry by its own id would not find them. */
export async function addedPartsObstacle(store: Store, part: InstanceRow): Promise<string | undefined> {
  const job = decodeJob(part.job ?? Buffer.alloc(0));
  if (part.parent === undefined || job.parent?.step || part.state === 'SUCCEEDED') return undefined;
  const run = await store.status.findInstance({ id: part.parent });
  const isSame = (row: InstanceRow): boolean =>
    part.occurrence
      ? contentHashOf(decodeJob(row.job ?? Buffer.alloc(0))) === contentHashOf(job)
      : row.taskId === part.taskId;
  for await (const { row } of run ? addersIn(store, run) : [])
    if (isSame(row))
      return `it has added parts, which would all run again; use "lts job retry ${part.parent} --only-failed"`;
  return undefined;
}

/** Finds a succeeded part that the retry of a run calls again. That is an obstacle if it has work of its own. */
export async function repeatedAdder(store: Store, run: InstanceRow): Promise<{ obstacle?: string; warning?: string }> {
  let warning: string | undefined;
  for await (const { row, hasOwnWork } of addersIn(store, run)) {
    if (row.state !== 'SUCCEEDED') continue;
    const text = `succeeded parts that have added parts run again, such as part ${row.taskId}`;
    if (hasOwnWork)
      return {
        obstacle: `${text}, which has work of its own; retry the failed parts by their ids, or let the runner leave out those that are done`,
      };
    warning ??= text;
  }
  return warning === undefined ? {} : { warning };
}

/** Lists the parts that have added parts, in a run and those that it repeats. */
async function* addersIn(store: Store, newest: InstanceRow): AsyncIterable<Adder> {
  const hasOwnWork = new Map<string, boolean>();
  let listed = 0;
  for (const run of await withRepeated(store, newest))
    for await (const { row, job } of listed < maxListedParts ? partsWithJobs(store, run) : []) {
      const id = readGivenFields(job).parent?.added_by;
      if (id && !hasOwnWork.get(id)) hasOwnWork.set(id, row.followsWork === true);
      if (++listed === maxListedParts) break;
    }
  const ids = [...hasOwnWork.keys()];
  for (let at = 0; at < ids.length;)
    for (const row of await store.status.findInstances(ids.slice(at, at + 1_000))) {
      at++;
      if (row) yield { row, hasOwnWork: hasOwnWork.get(row.id) === true };
    }
}
