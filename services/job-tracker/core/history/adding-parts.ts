/* Reviews reruns of parts and shards that have added parts. Those belong to the run, and only their adder can add them again. */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { contentHashOf } from '../../../../shared/workflow/part-content.ts';
import { obstacle, type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import { withRepeated } from '../../store/find-runs.ts';
import type { InstanceRow, PartOutline, WithStatus } from '../../store/status-store.ts';
import { partOutlines, withJobs } from '../queue/part-pages.ts';

type Store = WithStatus<'findInstance' | 'findJobs' | 'listPartOutlines'>;

/** Lists the parts of a run that have added parts. */
export async function addersIn(store: WithStatus<'listPartOutlines'>, runId: string): Promise<PartOutline[]> {
  const ids = new Set<string>();
  for await (const parts of partOutlines(store, runId)) for (const { addedBy } of parts) if (addedBy) ids.add(addedBy);
  const adders: PartOutline[] = [];
  // A second pass needs no memory for the other parts.
  for await (const parts of ids.size > 0 ? partOutlines(store, runId) : [])
    if (adders.push(...parts.filter(({ id }) => ids.has(id))) === ids.size) break;
  return adders;
}

/** Returns a text if a failed part has added parts. Its rerun by its own id would not find them. */
export async function addedPartsObstacle(store: Store, part: InstanceRow): Promise<string | undefined> {
  const job = decodeJob(part.job ?? Buffer.alloc(0));
  if (part.parent === undefined || job.parent?.step || part.state === 'SUCCEEDED') return undefined;
  const run = await store.status.findInstance({ id: part.parent });
  const text = `it has added parts, which would all run again; use "lts job retry ${part.parent} --only-failed"`;
  const content = contentHashOf(job);
  for (const { id } of run ? await withRepeated(store, run) : []) {
    const adders = await addersIn(store, id);
    if (!part.occurrence && adders.some(({ taskId }) => taskId === part.taskId)) return text;
    for await (const adder of withJobs(store, part.occurrence ? adders : []))
      if (contentHashOf(decodeJob(adder.job)) === content) return text;
  }
  return undefined;
}

/** Reviews the parts that have added parts for the rerun of their run, which calls them again from their start. */
export async function reviewAdders(store: Store, run: InstanceRow): Promise<PlanRow[]> {
  const textOf = ({ taskId }: PartOutline): string =>
    `succeeded parts that have added parts run again, such as part ${taskId}`;
  let halfDone: PartOutline | undefined;
  let withOwnWork: PartOutline | undefined;
  let succeeded: PartOutline | undefined;
  for (const { id } of await withRepeated(store, run))
    for (const adder of await addersIn(store, id)) {
      if (adder.finalState === 'SUCCEEDED') {
        succeeded ??= adder;
        if (adder.hadCheckpoint || adder.isAtMostOnce) withOwnWork ??= adder;
      } else if (id === run.id && !halfDone && (await hasCheckpoint(store, adder))) halfDone = adder;
    }
  const advice =
    'retry the failed parts by their ids and leave this run failed, or force the retry once the code skips that work or can safely repeat it';
  return [
    obstacle(
      'REPEATS',
      halfDone && `part ${halfDone.taskId} would begin without its checkpoint, because it must add its parts again`,
    ),
    obstacle('REPEATS', withOwnWork && `${textOf(withOwnWork)}, which also does work of its own; ${advice}`),
    remark('RUNS', succeeded && !withOwnWork && textOf(succeeded)),
  ].flat();
}

/** A part of an ended run is still live if its tracker died before the cancel. */
async function hasCheckpoint(store: Store, { id, finalState, hadCheckpoint }: PartOutline): Promise<boolean> {
  return finalState ? hadCheckpoint : Boolean((await store.status.findInstance({ id }))?.runState?.checkpoint);
}
