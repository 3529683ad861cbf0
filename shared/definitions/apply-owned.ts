/**
 * Applies the definitions of an owner, with one call for each group.
 *
 * Each group fences lower revisions by itself. That leaves a group which only an older revision has, and in which nothing
 * was applied yet. So a replica first claims such a group with revision 0 and then looks for a higher revision, and it
 * lists the groups to empty only after it has applied its own. Of two replicas, at least one thus sees the other.
 */
import type { AppliedGroup__Output } from '../grpc/generated/lts/v1/AppliedGroup.ts';
import type { ApplyDefinitionsResponse__Output } from '../grpc/generated/lts/v1/ApplyDefinitionsResponse.ts';
import type { FailureHandler } from '../grpc/generated/lts/v1/FailureHandler.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../grpc/methods.ts';
import { inNamespace } from '../namespace/names.ts';
import { checkDeclaredJobs, checkedHandlers, ownerCheck } from './checks.ts';

/** Checked definitions, with the full names of their groups. */
export interface OwnedDefinitions {
  owner: string;
  /** Undefined means the highest one so far. */
  revision: number | undefined;
  jobs: readonly Job[];
  handlers: readonly FailureHandler[];
  isDryRun: boolean;
  prunes: boolean;
  force: boolean;
  keepsEdits: boolean;
}

/** The way to the cluster. `call` follows a group to its tracker. */
export interface DefinitionTarget {
  namespace: string;
  call<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>>;
}

/** Rejects with an LtsError. Earlier groups are applied then, and a repeat completes the rest. */
export async function applyOwned(
  target: DefinitionTarget,
  definitions: OwnedDefinitions,
): Promise<ApplyDefinitionsResponse__Output> {
  const { jobs, handlers, isDryRun, prunes, force, keepsEdits } = definitions;
  // Without the prefix, an application outside all namespaces would empty the groups of its own test installation.
  const owner = ownerCheck(inNamespace(target.namespace, definitions.owner), 'owner') as string;
  const own = new Set([...jobs, ...handlers].map(({ node_group: group = '' }) => group));
  const jobsOf = (group: string): Job[] => jobs.filter((job) => job.node_group === group);
  const handlersOf = (group: string): FailureHandler[] =>
    checkedHandlers(
      group,
      handlers.filter((each) => each.node_group === group),
    );
  const declared = new Map(
    [...own].map((group) => [group, { jobs: jobsOf(group), failure_handlers: handlersOf(group) }]),
  );
  for (const [group, each] of declared) checkDeclaredJobs(group, each.jobs);
  const list = async (): Promise<AppliedGroup__Output[]> =>
    (await target.call('ScheduleService/ListAppliedGroups', { owner })).groups;
  const send = (request: RequestOf<'ScheduleService/ApplyDefinitions'>): Promise<ApplyDefinitionsResponse__Output> =>
    target.call('ScheduleService/ApplyDefinitions', { ...request, owner });

  const known = await list();
  const revision = definitions.revision ?? Math.max(1, ...known.map((each) => each.revision));
  const hasHigher = (groups: AppliedGroup__Output[]): boolean =>
    !force && groups.some((each) => each.revision > revision);
  const result: ApplyDefinitionsResponse__Output = { changes: [], superseded: hasHigher(known) };
  const unclaimed = [...own].filter((group) => !known.some((each) => each.node_group === group));
  if (!result.superseded && !isDryRun && unclaimed.length > 0) {
    for (const group of unclaimed) await send({ node_group: group, revision: 0, keep_unlisted: true });
    result.superseded = hasHigher(await list());
  }
  const apply = async (groups: Iterable<string>): Promise<void> => {
    const options = { revision, dry_run: isDryRun, keep_unlisted: !prunes, force, keep_edits: keepsEdits };
    for (const group of groups) {
      if (result.superseded) return;
      const { changes, superseded } = await send({ ...options, node_group: group, ...declared.get(group) });
      result.changes.push(...changes);
      result.superseded = superseded;
    }
  };
  await apply(own);
  if (!result.superseded) await apply((await list()).map((each) => each.node_group).filter((group) => !own.has(group)));
  return result;
}
