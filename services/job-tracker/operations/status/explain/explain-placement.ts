import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { builtInTypes } from '../../../../../shared/job/built-in-jobs.ts';
import { capabilityTags } from '../../../../../shared/job/job-tree.ts';
import { secretOfTag } from '../../../../../shared/secrets/references.ts';
import { counted } from '../../../../../shared/text/counted.ts';
import { shellWord } from '../../../../../shared/text/shell-word.ts';
import {
  claimableWorkers,
  eligibleWorkers,
  firstNode,
  isAtRunLimit,
  isFull,
  mayRun,
} from '../../../core/dispatch/choose-worker.ts';
import type { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';
import type { PlacementRule, StoredRule } from '../../../store/placement-rule.ts';
import { explainResources, whichOfferLacks } from './explain-resources.ts';
import { isMarkTag, markTags } from '../../../store/run-marks.ts';

/** Maximum nodes that an explanation names. */
const maxListedNodes = 20;

/**
 * Explains why no worker starts a job with this rule now, given that some run its type. Returns undefined if one can.
 */
export function explainPlacement(
  rule: PlacementRule,
  { type, nodeGroup }: { type: string; nodeGroup: string },
  workers: GroupWorkers,
): WaitCause | undefined {
  if (workers.canStart({ type, policy: { placement: rule } })) return undefined;
  const all = workers.able(type, rule);
  const able = all.filter(({ available }) => available);
  const fitting = eligibleWorkers(rule, all);
  if (fitting.length === 0 && rule.unreadBy && able.some((worker) => mayRun(rule, worker))) {
    const away = named(all.filter(({ mayReturn }) => mayReturn).map(({ identity }) => identity.nodeId));
    const message = `no connected worker can read the payload, so the job waits up to --lost-after for the return of ${away}`;
    return { reason: 'WAIT_REASON_NODE_BUSY', message };
  }
  if (fitting.length === 0)
    return { reason: 'WAIT_REASON_NO_NODE_FITS', message: whyNoneFits(rule, able, nodeGroup, type) };
  const { usage } = workers;
  const byResources =
    rule.resources && explainResources(rule.resources, claimableWorkers(rule, able, usage), usage.resources);
  return byResources ?? { reason: 'WAIT_REASON_NODE_BUSY', message: whyBusy(rule, fitting, workers) };
}

function whyNoneFits(
  { resources, ...rule }: PlacementRule,
  able: readonly Worker[],
  nodeGroup: string,
  type: string,
): string {
  if (rule.process !== undefined && !able.some(({ processId }) => processId === rule.process))
    return `the run is for one start of ${named(rule.nodes ?? [])}, and that process is drained or not connected`;
  if (rule.elsewhere && able.every(({ coordinator }) => coordinator?.other_groups === false))
    return 'the workflow has a step in another group; give the coordinating agent or standalone --cross-group-steps, and a token with the role submit for that group';
  const allowed = able.filter((worker) => mayRun(rule, worker));
  if (resources !== undefined && allowed.length > 0) return whichOfferLacks(resources, allowed);
  const { nodes = [], onlyNodes, tags = [] } = rule;
  const { shards, workflows, ...whole } = rule;
  const lacksCutter = rule.cut && !able.some(({ cutsJobs }) => cutsJobs);
  if (lacksCutter || ((shards || workflows) && able.some((worker) => mayRun(whole, worker))))
    return whoLacksCode(rule, able, nodeGroup, type);
  const { tags: _tags, ...untagged } = rule;
  if (able.some((worker) => mayRun(untagged, worker)))
    return whichTagsLack(
      tags,
      able.filter((worker) => mayRun(untagged, worker)),
    );
  if (onlyNodes !== true)
    return `the job excludes all connected workers of group ${nodeGroup} that run its type: ${named(able.map(({ identity }) => identity.nodeId))}`;
  const absent = nodes.length === 1 ? 'which is not connected, or has' : 'which are not connected, or have';
  return `the job may only run on ${named(nodes)}, ${absent} no runner for its type`;
}

function whoLacksCode(rule: StoredRule, able: readonly Worker[], nodeGroup: string, type: string): string {
  const update = 'update the library of the workers';
  const command = agentCommand({ nodeGroup, type }, rule);
  if (rule.workflows) return `no connected worker can run workflows; ${update}, or start ${command}`;
  const advice = able.some(({ polls }) => polls) ? 'set shards in TakeTasks' : `set shards_only in Hello, or ${update}`;
  if (!rule.cut) return `no connected worker that may run the job can run shards; ${advice}`;
  // The agent comes last, because a broadcast fails if it is cut while no worker runs shards.
  return able.some(({ runsShards }) => runsShards)
    ? `no connected worker can cut the job into shards; start ${command}`
    : `no connected worker can run shards or cut the job into them; ${advice}, then start ${command}`;
}

/** Returns the command of an agent that takes the job, or undefined if the job needs a runner or an allow list. */
export function agentCommand(
  { nodeGroup, type }: { nodeGroup: string; type: string },
  rule: StoredRule | undefined,
): string | undefined {
  const agent = `lts agent --group ${nodeGroup}`;
  if (rule?.workflows || type === builtInTypes.workflow || type === builtInTypes.wait) return agent;
  return rule?.cut ? `${agent} --cut ${shellWord(type)}` : undefined;
}

/** Advice for the first kind of tags that none of the workers has: those of the job, of its secrets, or of new fields. */
function whichTagsLack(tags: readonly string[], workers: readonly Worker[]): string {
  const none = 'no connected worker that may run the job';
  const lack = (some: readonly string[]): boolean =>
    !workers.some((worker) => some.every((tag) => worker.tags.has(tag)));
  const given = tags.filter((tag) => !capabilityTags.includes(tag) && !isMarkTag(tag));
  const own = given.filter((tag) => secretOfTag(tag) === undefined);
  if (lack(own))
    return `${none} has ${own.length === 1 ? 'the tag' : 'all of the tags'} ${named(own)}; start one with --tags ${own.join(',')}`;
  const secrets = given.flatMap((tag) => secretOfTag(tag) ?? []);
  if (lack(given))
    return `${none} has ${secrets.length === 1 ? `the secret ${named(secrets)}; add it` : `all of the secrets ${named(secrets)}; add them`} to the file of --secrets of a worker, and restart that`;
  const needed = tags.filter((tag) => capabilityTags.includes(tag));
  if (tags.includes(markTags.hasChunks) && lack([...given, markTags.hasChunks]))
    return `${none} can read its durable steps; start a worker whose library has them, or poll with journal_chunks`;
  if (!lack([...given, ...needed]) && tags.includes(markTags.onlyWaits))
    return `the runner has returned and must not be called again, and ${none} can wait for its parts without it (kept_endings); start a worker of the library for Node.js or Python, 0.23.0 or newer`;
  const advice = workers.some(({ polls }) => polls)
    ? 'update the library of the workers, or poll with these tags if your code reads the fields'
    : 'update the workers';
  return `${none} knows all fields of the job and its steps (${named(needed)}); ${advice}`;
}

function whyBusy(rule: PlacementRule, fitting: readonly Worker[], workers: GroupWorkers): string {
  const { wait, key = '', maxPerNode = 0 } = rule;
  const first = wait === true ? firstNode(rule, fitting, workers.usage) : undefined;
  const among = first === undefined ? fitting : [first];
  const names = named(among.map(({ identity }) => identity.nodeId));
  if (among.every((worker) => isAtRunLimit(rule, worker)))
    return `the agent ${names} coordinates as many runs of this group as its --max-coordinated allows; raise that, or start another`;
  const isAtLimit = among.every((worker) => isFull(rule, worker, workers.usage));
  const why = isAtLimit
    ? `${among.length === 1 ? 'has' : 'have'} ${counted(maxPerNode, 'running job')} with the key ${key}, as many as max_per_node allows`
    : `${among.length === 1 ? 'has' : 'have'} no free slot${rule.resources && among.length > 1 ? ', or too few resources left' : ''}`;
  if (rule.unreadBy) return `a worker could not read the payload, so the job waits for ${names}, which ${why}`;
  if (first !== undefined) return `the job waits for node ${names}, which comes first and ${why}`;
  return `${names} ${why}, and no other connected worker may run the job`;
}

function named(names: readonly string[]): string {
  return `${names.slice(0, maxListedNodes).join(', ')}${names.length > maxListedNodes ? ' …' : ''}`;
}
