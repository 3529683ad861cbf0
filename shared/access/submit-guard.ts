import { LtsError, toLtsError } from '../errors/lts-error.ts';
import type { SubmitResult } from '../grpc/generated/lts/v1/SubmitResult.ts';
import { readGivenFields } from '../grpc/codecs/job-codec.ts';
import { rejectedResult } from '../grpc/submit-refusal.ts';
import { namedBy, type Reference } from '../job/job-tree.ts';
import { refuseUnknown, unknownField } from '../job/unknown-field.ts';
import type { Caller } from './caller.ts';
import { requireNamedGroups, requireWriter } from './job-rights.ts';
import type { Message } from './rpc-row.ts';

/** Returns the group of a run, or undefined if there is no such run. */
export type GroupOf = (instanceId: string) => Promise<string | undefined>;

/** A call that submits jobs. */
export interface Submit {
  caller: Caller;
  groupOf: GroupOf;
  /** Called for the jobs of a batch that the caller may not submit, with the error of the first. */
  onRejected: (error: LtsError, jobs: number) => void;
}

/** Submits the jobs that the caller may submit, and rejects the others one by one. Throws for a single `job`. */
export async function guardSubmit(
  { caller, groupOf, onRejected }: Submit,
  request: Message,
  handle: (request: Message) => Promise<Message> | Message,
): Promise<Message> {
  const { jobs, job } = request as { jobs?: unknown; job?: unknown };
  const errors = await submitErrors(caller, Array.isArray(jobs) ? jobs : [job], groupOf);
  if (errors.every((error) => error === undefined)) return handle(request);
  if (!Array.isArray(jobs)) throw errors[0];
  const refused = errors.filter((error) => error?.reason === 'NOT_PERMITTED');
  if (refused[0] !== undefined) onRejected(refused[0], refused.length);
  const allowed = jobs.filter((_, i) => errors[i] === undefined);
  const reply = allowed.length === 0 ? { number: request['number'] } : await handle({ ...request, jobs: allowed });
  const results = [...((reply['results'] ?? []) as SubmitResult[])];
  return {
    ...reply,
    results: errors.map((error) => (error === undefined ? results.shift() : rejectedResult('', error))),
  };
}

/** Returns for each encoded job why the caller may not submit it, or undefined. Other values pass. */
export async function submitErrors(
  caller: Caller,
  jobs: readonly unknown[],
  groupOf: GroupOf,
): Promise<(LtsError | undefined)[]> {
  // The parts of a batch name the same earlier run.
  const found = new Map<string, Promise<string | undefined>>();
  const groupOnce: GroupOf = (id) => found.get(id) ?? (found.set(id, groupOf(id)).get(id) as ReturnType<GroupOf>);
  const errors: (LtsError | undefined)[] = [];
  for (const bytes of jobs)
    try {
      const runs = Buffer.isBuffer(bytes) ? requireJob(caller, bytes) : undefined;
      if (runs !== undefined) await requireRuns(caller, runs.named, runs.group, groupOnce);
      errors.push(undefined);
    } catch (error) {
      errors.push(toLtsError(error));
    }
  return errors;
}

/**
 * Checks one job. Throws NOT_PERMITTED, or the errors of `unknownField`. Returns the runs whose groups are still to be
 * checked, if there are any.
 */
function requireJob(caller: Caller, bytes: Buffer): { named: Reference[]; group: string } | undefined {
  const unknown = unknownField(bytes);
  const job = readGivenFields(bytes);
  const { node_group: group } = job;
  const submits = caller.rights.groupsOf(['submit']);
  const works = caller.rights.groupsOf(['work']);
  const own = submits.has(group) || works.has(group);
  if (!submits.has(group) && works.has(group) && !job.parent)
    throw new LtsError(
      'NOT_PERMITTED',
      `${caller.name} may only submit parts of the jobs that it runs; a job or a step in group ${group.slice(0, 64)} needs the role submit:${group.slice(0, 64)}`,
    );
  // A field of a later release may name a group.
  if (!submits.isAll) refuseUnknown(unknown);
  const { groups, runs } = namedBy(job);
  requireNamedGroups(caller.name, groups, (each) => submits.has(each) || (own && each === group), 'submit');
  requireWriter(caller, job, group);
  return runs.length === 0 || submits.isAll || works.isAll ? undefined : { named: runs, group };
}

/** Throws NOT_PERMITTED if a job of this group names a run of another one. */
export async function requireRuns(
  caller: Caller,
  runs: readonly Reference[],
  group: string,
  groupOf: GroupOf,
): Promise<void> {
  for (const { field, name } of runs)
    if (((await groupOf(name)) ?? group) !== group)
      throw new LtsError('NOT_PERMITTED', `${caller.name} may not name a run of another group in ${field}`);
}
