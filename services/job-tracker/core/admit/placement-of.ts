import { createHash } from 'node:crypto';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Placement__Output } from '../../../../shared/grpc/generated/lts/v1/Placement.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { demandedCapabilities, namedBy } from '../../../../shared/job/job-tree.ts';
import { amountsOf } from '../../../../shared/job/resources.ts';
import { secretTag } from '../../../../shared/secrets/references.ts';
import { hashSlots, type NodeOrder, type PlacementRule, ruleOf, type StoredRule } from '../../store/placement-rule.ts';

/** Orders that count the starts of jobs with the same key. */
const countingOrders: ReadonlySet<NodeOrder> = new Set(['TURN', 'LEAST_USED', 'LONGEST_UNUSED'] as const);

/** Returns the placement rule of a job, or undefined if it has none. */
export function placementOf(job: Job__Output): PlacementRule | undefined {
  const rule: StoredRule = job.sharding || job.shard ? { shards: true, [job.sharding ? 'cut' : 'piece']: true } : {};
  if (job.workflow) rule.workflows = true;
  if ((job.workflow || job.sharding) && (job.parent || job.root_run)) rule.inner = true;
  if (job.workflow && namedBy(job).groups.some(({ field, name }) => field === 'node_group' && name !== job.node_group))
    rule.elsewhere = true;
  // Any worker can cut the job into shards. The placement is for them.
  if (job.placement && !job.sharding) Object.assign(rule, chosenBy(job.placement, job));
  const tags = [...demandedCapabilities(job), ...(job.sharding ? [] : job.secrets.map(secretTag))];
  if (tags.length > 0) rule.tags = [...(rule.tags ?? []), ...tags].toSorted();
  return Object.keys(rule).length === 0 ? undefined : ruleOf(JSON.stringify(rule));
}

function chosenBy(placement: Placement__Output, job: Job__Output): StoredRule {
  const order = orderOf(placement);
  const { wait, only_nodes: onlyNodes, max_per_node: maxPerNode } = placement;
  const rule: StoredRule = {};
  if (order !== 'ANY') rule.order = order;
  if (order === 'HASH') rule.slot = slotOf(placement.key || job.task_id);
  if (countingOrders.has(order) || maxPerNode > 0)
    rule.key = placement.key || (isSchedule(job) || order === 'HASH' ? job.task_id : job.type || 'default');
  if (wait) rule.wait = true;
  if (placement.nodes.length > 0) rule.nodes = placement.nodes.toSorted();
  if (onlyNodes) rule.onlyNodes = true;
  // A single job that repeats the run of a deleted schedule keeps only the node.
  if (job.pin?.process_id && isSchedule(job)) rule.process = job.pin.process_id;
  if (placement.not_nodes.length > 0) rule.notNodes = placement.not_nodes.toSorted();
  if (placement.tags.length > 0) rule.tags = placement.tags.toSorted();
  if (maxPerNode > 0) rule.maxPerNode = maxPerNode;
  const resources = amountsOf(placement.resources);
  if (resources.length > 0) rule.resources = resources;
  return rule;
}

function orderOf({ order }: Placement__Output): NodeOrder {
  return order === 'NODE_ORDER_UNSPECIFIED' ? 'ANY' : (order.slice('NODE_ORDER_'.length) as NodeOrder);
}

/**
 * Returns the same slot on every tracker and in later releases, so that jobs of a key stay on their node after a
 * takeover.
 */
function slotOf(key: string): number {
  return createHash('md5').update(key).digest().readUInt32BE(0) % hashSlots;
}
