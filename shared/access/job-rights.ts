import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';
import type { AnyJob, Writer } from '../job/job-field.ts';
import { jobFieldRows } from '../job/job-fields.ts';
import { namedBy, type Reference, setFields } from '../job/job-tree.ts';
import type { Caller } from './caller.ts';
import type { GroupSet } from './group-set.ts';
import type { Role } from './roles.ts';

/*
 * The rights of a caller to set the fields of a job and to start stored jobs. Both follow from the table of job fields.
 */

/** Roles with which a caller can have work done in a group, or put results into its queue. */
export const startRoles: readonly Role[] = ['submit', 'operate'];

const restrictedRows = jobFieldRows.filter(([, { writer }]) => writer !== 'anyone');

/** Throws NOT_PERMITTED if a job names a group outside `allowed`. `role` is the one that the message asks for. */
export function requireNamedGroups(
  caller: string,
  groups: readonly Reference[],
  allowed: (group: string) => boolean,
  role: Role,
): void {
  const outside = groups.find(({ name }) => !allowed(name));
  if (outside === undefined) return;
  const { field, name } = outside;
  const use = field === 'submit_node_group' ? 'sends its result to' : 'runs, or has a step, in';
  throw new LtsError(
    'NOT_PERMITTED',
    `the job ${use} group ${quoted(name)}; ${caller} needs the role ${role}:${name.slice(0, 64)} for that`,
  );
}

/** Throws NOT_PERMITTED if a job of this group sets a field that is not for the caller. */
export function requireWriter({ name: caller, rights }: Caller, job: AnyJob, group: string): void {
  const operates = rights.groupsOf(['operate']).has(group);
  const works = rights.groupsOf(['work']);
  const mayWrite: Record<Writer, boolean> = {
    anyone: true,
    // A step in another group is no part: the worker of its workflow submits it.
    attempt: operates || (job.parent ? works.has(group) : !works.isEmpty),
    operator: operates,
    scheduler: false,
  };
  const refused = setFields(job, restrictedRows).find(({ row }) => !mayWrite[row.writer]);
  if (refused === undefined) return;
  const who = { attempt: 'workers and operators of its group', operator: 'operators of its group' };
  const allowed = refused.row.writer in who ? who[refused.row.writer as keyof typeof who] : 'the scheduler';
  throw new LtsError('NOT_PERMITTED', `${caller} may not set ${refused.name} of a job: it is for ${allowed}`);
}

/** Throws NOT_PERMITTED if the caller of an operation may not start this stored job. */
export type StartCheck = (job: AnyJob) => void;

/**
 * Returns the start check for a caller who has one of `startRoles` in these groups. Undefined if that is all groups.
 */
export function startCheck(caller: string, groups: GroupSet): StartCheck | undefined {
  if (groups.isAll) return undefined;
  return (job) => requireNamedGroups(caller, namedBy(job).groups, (group) => groups.has(group), 'operate');
}
