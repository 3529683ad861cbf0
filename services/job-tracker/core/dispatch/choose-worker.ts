import type { NodeOrder, PlacementRule, StoredRule } from '../../store/placement-rule.ts';
import { spread } from '../../../../shared/text/text-hash.ts';
import { nextReaders } from './next-readers.ts';
import type { NodeUsage } from './node-usage.ts';
import type { Worker } from './worker.ts';

/** Returns a negative number if a comes first. */
type Compare = (a: Worker, b: Worker) => number;

/** Orders that select exactly one node, for which a job can wait. */
const singleNodeOrders: ReadonlySet<NodeOrder> = new Set([
  'FIRST',
  'LAST',
  'TURN',
  'HASH',
  'LEAST_USED',
  'LONGEST_UNUSED',
] as const);

/**
 * Returns the worker on which a job with this rule starts now, or undefined if the job has to wait.
 *
 * @param workers workers with a runner for the job, the next one in turn first
 * @param allows further condition; a worker that fails it counts as busy
 */
export function chooseWorker(
  rule: PlacementRule,
  workers: readonly Worker[],
  usage: NodeUsage,
  allows?: (worker: Worker) => boolean,
): Worker | undefined {
  const hasRoom = (worker: Worker): boolean =>
    worker.credits > 0 &&
    allows?.(worker) !== false &&
    !isFull(rule, worker, usage) &&
    !isAtRunLimit(rule, worker) &&
    (rule.resources === undefined || usage.resources.hasRoom(rule.resources, worker));
  const fitting = eligibleWorkers(rule, workers);
  if (rule.wait !== true) return firstOf(rule, fitting.filter(hasRoom), usage);
  const awaited = awaitedOf(rule, fitting);
  if (!singleNodeOrders.has(rule.order)) return firstOf(rule, awaited.filter(hasRoom), usage);
  const first = firstOf(rule, awaited, usage);
  return first !== undefined && hasRoom(first) ? first : undefined;
}

/**
 * Returns the workers that may get the next attempt of a job, busy or not.
 *
 * @param workers workers with a runner for the job
 */
export function eligibleWorkers(rule: PlacementRule, workers: readonly Worker[]): readonly Worker[] {
  const fitting = workers.filter((worker) => worker.available && mayRun(rule, worker));
  if (rule.unreadBy === undefined) return fitting;
  const allowed = workers.filter((worker) => mayRun(rule, worker));
  return nextReaders(allowed, rule.unreadBy) ?? fitting;
}

/**
 * Returns the node for which a job waits, busy or not, or undefined if it waits for several.
 *
 * @param fitting workers that may run the job
 */
export function firstNode(rule: PlacementRule, fitting: readonly Worker[], usage: NodeUsage): Worker | undefined {
  const awaited = awaitedOf(rule, fitting);
  return singleNodeOrders.has(rule.order) || awaited.length === 1 ? firstOf(rule, awaited, usage) : undefined;
}

/**
 * Returns the workers on which a job can start as soon as they have a slot and resources for it.
 *
 * @param workers workers with a runner for the job
 */
export function claimableWorkers(rule: PlacementRule, workers: readonly Worker[], usage: NodeUsage): readonly Worker[] {
  const fitting = eligibleWorkers(rule, workers);
  return awaitedWorkers(rule, fitting, usage).filter((worker) => !isFull(rule, worker, usage));
}

/**
 * Returns the workers of which a job takes the first that has room.
 *
 * @param fitting workers that may run the job
 */
function awaitedWorkers(rule: PlacementRule, fitting: readonly Worker[], usage: NodeUsage): readonly Worker[] {
  if (rule.wait !== true) return fitting;
  const first = firstNode(rule, fitting, usage);
  return first === undefined ? awaitedOf(rule, fitting) : [first];
}

/** Returns the nodes for which a job waits: the preferred ones, unless none of them is connected. */
function awaitedOf(rule: PlacementRule, fitting: readonly Worker[]): readonly Worker[] {
  const preferred = fitting.filter((worker) => isPreferred(rule, worker));
  return preferred.length > 0 ? preferred : fitting;
}

function firstOf(rule: PlacementRule, among: readonly Worker[], usage: NodeUsage): Worker | undefined {
  const compare = comparison(rule, among, usage);
  return among.reduce<Worker | undefined>(
    (best, worker) => (best === undefined || compare(worker, best) < 0 ? worker : best),
    undefined,
  );
}

/** Whether the rule allows the node. */
export function mayRun(
  { nodes, onlyNodes, notNodes, tags, shards, piece, workflows, elsewhere, resources, process }: StoredRule,
  {
    identity,
    tags: has,
    offer,
    runsShards,
    runsWorkflows,
    cutsJobs,
    coordinator,
    processId,
  }: Partial<Pick<Worker, 'coordinator' | 'processId'>> &
    Pick<Worker, 'identity' | 'tags' | 'offer' | 'runsShards' | 'runsWorkflows' | 'cutsJobs'>,
): boolean {
  return (
    notNodes?.includes(identity.nodeId) !== true &&
    (onlyNodes !== true || nodes?.includes(identity.nodeId) === true) &&
    (process === undefined || process === processId) &&
    (tags === undefined || tags.every((tag) => has.has(tag))) &&
    (resources === undefined || resources.every(([name, need]) => need <= (offer.get(name)?.amount ?? 0))) &&
    (shards !== true || (piece === true ? runsShards : cutsJobs)) &&
    (workflows !== true || runsWorkflows) &&
    (elsewhere !== true || coordinator?.other_groups !== false)
  );
}

/** Whether a shared coordinator has no room for the job. Steps always fit, or its runs could never end. */
export function isAtRunLimit(
  { workflows, cut, inner }: StoredRule,
  { coordinator, executions, session }: Worker,
): boolean {
  if (!coordinator || inner || !(workflows ?? cut)) return false;
  return executions.size + (session?.reserved ?? 0) >= coordinator.max_runs;
}

/** Whether the node already runs as many jobs with the key as the rule allows. */
export function isFull({ key, maxPerNode }: PlacementRule, { identity }: Worker, usage: NodeUsage): boolean {
  return maxPerNode !== undefined && usage.running(key, identity.nodeId) >= maxPerNode;
}

function isPreferred({ nodes }: PlacementRule, { identity }: Worker): boolean {
  return nodes?.includes(identity.nodeId) === true;
}

/** Sorts preferred nodes first, then by the order of the rule, then by node id. */
function comparison(rule: PlacementRule, among: readonly Worker[], usage: NodeUsage): Compare {
  const compare = orders[rule.order](rule, among, usage);
  const byId = rule.order === 'ANY' ? () => 0 : byNodeId;
  return (a, b) => Number(isPreferred(rule, b)) - Number(isPreferred(rule, a)) || compare(a, b) || byId(a, b);
}

const byNodeId: Compare = ({ identity: a }, { identity: b }) =>
  a.nodeId < b.nodeId ? -1 : a.nodeId > b.nodeId ? 1 : 0;

const orders: Record<NodeOrder, (rule: PlacementRule, among: readonly Worker[], usage: NodeUsage) => Compare> = {
  ANY: () => () => 0,
  FIRST: () => byNodeId,
  LAST: () => (a, b) => byNodeId(b, a),
  TURN: ({ key }, _, usage) => {
    const last = usage.lastNode(key);
    return by(({ identity }) => (identity.nodeId > last ? 0 : 1));
  },
  RANDOM: (_, __, usage) => {
    const draw = usage.draw();
    return by(({ identity }) => spread(draw, identity.nodeId));
  },
  HASH: ({ slot = 0 }) => by(({ identity }) => spread(slot, identity.nodeId)),
  LEAST_USED: (rule, among, usage) => {
    const starts = by(({ identity }) => usage.starts(rule.key, identity.nodeId, among));
    const last = orders.LONGEST_UNUSED(rule, among, usage);
    return (a, b) => starts(a, b) || last(a, b);
  },
  LONGEST_UNUSED: ({ key }, _, usage) => by(({ identity }) => usage.lastStart(key, identity.nodeId)),
  LEAST_LOADED: () => {
    const busy = by(({ credits, info }) => -credits / Math.max(1, info.workThreads));
    const load = by(({ session }) => session?.load ?? 0);
    return (a, b) => busy(a, b) || load(a, b);
  },
};

function by(rank: (worker: Worker) => number): Compare {
  return (a, b) => rank(a) - rank(b);
}
