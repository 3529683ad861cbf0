import { failureHandler } from '../../../shared/catalog/failure-handler.ts';
import type { NewFailureHandler } from '../../../shared/definitions/failure.ts';
import type { FailureHandler } from '../../../shared/grpc/generated/lts/v1/FailureHandler.ts';
import { applyOwned, type DefinitionTarget } from '../../../shared/definitions/apply-owned.ts';
import { ownerCheck, revisionCheck } from '../../../shared/definitions/checks.ts';
import type { ApplyDefinitionsResponse__Output } from '../../../shared/grpc/generated/lts/v1/ApplyDefinitionsResponse.ts';
import type { DefinitionChange__Output } from '../../../shared/grpc/generated/lts/v1/DefinitionChange.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { withEndlessRepeat } from '../../../shared/job/library/shorthands.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { flag, listOf, message, refuse } from '../../../shared/job/field-checks.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import { groupInNamespace, jobInNamespace } from '../../../shared/namespace/groups.ts';
import { delayOf } from '../../../shared/time/relative-time.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';

/** Everything that an application declares. */
export interface Definitions {
  /** Name of the application, unique in the cluster or namespace, such as "billing-api". */
  owner: string;
  /** Number from 1 that grows with each deployment: a build number, or the time of the deployment. Never that of the start. */
  revision: number;
  /** All schedules of the owner, in all its groups. An empty list deletes them. */
  jobs: readonly JobInput[];
  /** All failure handlers of the owner. Those that workers announce need no entry. Default: none. */
  failure_handlers?: readonly NewFailureHandler[] | undefined;
  /** Only reports what would change. */
  dry_run?: boolean | undefined;
  /** Deletes the definitions of this owner that are not listed. Default true. */
  prune?: boolean | undefined;
  /** Applies a lower revision too, and creates schedules again that have ended or were deleted. For a single use. */
  force?: boolean | undefined;
  /** Writes only the fields of a schedule whose declaration has changed, and deletes no suspended one. Default true. `force` overrides it. */
  keep_edits?: boolean | undefined;
}

/** Outcome of `apply`. */
export interface AppliedDefinitions extends Omit<ApplyDefinitionsResponse__Output, 'changes'> {
  /** One entry for each definition, and for each that was deleted. `kept_fields` names the edits that were kept. */
  changes: (Omit<DefinitionChange__Output, 'kept_fields'> & { kept_fields?: string[] })[];
}

/** Timeout of each call. It outlasts a takeover, because an application that cannot apply does not start. */
const timeoutMs = 30_000;
const maxListed = 100_000;

/** Checks the definitions, and applies them. Throws LtsError. */
export async function applyDefinitions(
  deps: CallDeps,
  submitNodeGroup: string,
  given: Definitions,
): Promise<AppliedDefinitions> {
  const { namespace = '' } = deps;
  const checks = {
    owner: ownerCheck,
    revision: revisionCheck(1),
    jobs: listOf((job) => jobInNamespace(namespace, checkJob(withEndlessRepeat(job), submitNodeGroup)), maxListed),
    failure_handlers: listOf((handler, field) => {
      const checked = message(failureHandler.fields)(handler, field) as FailureHandler;
      return { ...checked, node_group: groupInNamespace(namespace, checked.node_group ?? '') };
    }, maxListed),
    dry_run: flag,
    prune: flag,
    force: flag,
    keep_edits: flag,
  };
  const checked = message(checks)(given, 'definitions') as Omit<Definitions, 'jobs' | 'failure_handlers'> & {
    jobs: Job[];
    failure_handlers?: FailureHandler[];
  };
  for (const name of ['owner', 'revision', 'jobs'] as const)
    if (checked[name] === undefined) refuse(`definitions.${name}`, undefined, 'it is required');
  const {
    dry_run: isDryRun = false,
    prune: prunes = true,
    force = false,
    keep_edits: keepsEdits = true,
    failure_handlers: handlers = [],
    ...declared
  } = checked;
  // A typed job has turned its delay into a time.
  for (const job of given.jobs)
    if (delayOf(job, job.trigger_time) !== undefined)
      refuse('task_id', job.task_id, 'its delay would move the schedule at each apply; give start_time');
  const target: DefinitionTarget = { namespace, call: (name, request) => callOwner(deps, name, request, timeoutMs) };
  const applied = await applyOwned(target, { ...declared, handlers, isDryRun, prunes, force, keepsEdits });
  // Applications apply at their start, and rarely read the result.
  for (const { name, warnings } of applied.changes) for (const warning of warnings) deps.warn?.(`${name}: ${warning}`);
  return applied;
}
