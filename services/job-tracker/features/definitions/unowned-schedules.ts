/*
 * Serves `lts apply` without an owner, which creates and changes schedules by calls of its own. A schedule with a count
 * leaves no trace once it has ended and the retention has passed, so each group has a document with the hashes of such
 * definitions. The command adds to it after it has applied them, and asks it before it creates one.
 */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { DefinitionChange } from '../../../../shared/grpc/generated/lts/v1/DefinitionChange.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ReceivedOf } from '../../../../shared/grpc/methods.ts';
import { changeableFields } from '../../../../shared/job/job-fields.ts';
import { planFromText } from '../../../../shared/schedule/schedule-plan.ts';
import { changedJob } from '../schedules/edits/changed-job.ts';
import { changedPlan } from '../schedules/edits/changed-plan.ts';
import type { DocumentKind } from '../../store/catalog/catalog.ts';
import { type DeclaredScheduleDeps, hashOf, refuseCircleAmong, refuseSingleJob } from './declared-schedules.ts';
import { requireRoom } from './entry-borders.ts';

/** The hashes of a group by task, oldest first. */
export const countedEntries: DocumentKind<[taskId: string, hash: string][]> = 'counted';
/** Limits of the documents, which each tracker keeps in memory. A group forgets its oldest tasks. */
const [maxTasks, maxEntries] = [10_000, 1_000];

/** Returns for each job what applying it would do, and records the counted ones unless it is a dry run. */
export async function recordUnowned(
  deps: DeclaredScheduleDeps,
  { node_group: nodeGroup, jobs, dry_run: isDryRun }: ReceivedOf<'ScheduleService/ApplyDefinitions'>,
): Promise<DefinitionChange[]> {
  const { catalog } = deps;
  await catalog.refresh();
  const entry = catalog.documents(countedEntries).get(nodeGroup);
  const hashes = new Map(entry?.value);
  const declared = new Map(jobs.map((job) => [job.task_id, job]));
  if (isDryRun) return Promise.all(jobs.map((job) => forecast(deps, job, declared, hashes)));
  for (const job of jobs) if (job.repeat_count > 0) hashes.set(job.task_id, hashOf(job));
  const groups = [...catalog.documents(countedEntries).keys()];
  if (entry === undefined) requireRoom({ plural: 'groups with counted schedules', maxEntries }, groups, nodeGroup);
  if ((await catalog.put(countedEntries, nodeGroup, [...hashes].slice(-maxTasks), entry)) === undefined)
    throw new LtsError('VERSION_CONFLICT', `group ${nodeGroup} was applied by others at the same time; apply again`);
  return [];
}

async function forecast(
  { store, clock }: DeclaredScheduleDeps,
  job: Job__Output,
  declared: ReadonlyMap<string, Job__Output>,
  hashes: ReadonlyMap<string, string>,
): Promise<DefinitionChange> {
  const { node_group: nodeGroup, task_id: task } = job;
  const row = await store.status.findSchedule(nodeGroup, task);
  const outcome = row ? 'CHANGED' : hashes.get(task) === hashOf(job) ? 'ENDED' : 'CREATED';
  const change: DefinitionChange = {
    node_group: nodeGroup,
    kind: 'schedule',
    name: task,
    outcome: `DEFINITION_OUTCOME_${outcome}`,
  };
  try {
    await refuseCircleAmong(store, declared, job);
    if (row?.job === undefined) await refuseSingleJob(store, job);
    else {
      const old = decodeJob(row.job);
      changedPlan({ row, plan: planFromText(row.plan), job: old }, changedJob(old, job, changeableFields), clock.now());
    }
    return change;
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    return { ...change, refusal: `${error.reason}: ${error.message}` };
  }
}
