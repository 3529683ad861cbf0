import type { Amounts } from '../../../shared/job/resources.js';

/** The order in which a job chooses among nodes. ANY means the next free worker. */
export type NodeOrder =
  | 'ANY'
  | 'FIRST'
  | 'LAST'
  | 'TURN'
  | 'RANDOM'
  | 'HASH'
  | 'LEAST_USED'
  | 'LONGEST_UNUSED'
  | 'LEAST_LOADED';

/** The stored members of a rule. Members without effect are left out, so that equal rules have equal texts. */
export interface StoredRule {
  order?: NodeOrder;
  /** Jobs with the same key are counted together. */
  key?: string;
  /** Place of the key among `hashSlots`, for the order HASH. */
  slot?: number;
  /** Whether the job waits for its first node while that is busy. */
  wait?: true;
  /** Preferred nodes, or the only ones with `onlyNodes`. */
  nodes?: readonly string[];
  onlyNodes?: true;
  /** With `onlyNodes`: the id of the only process start that may run the job. */
  process?: string;
  notNodes?: readonly string[];
  tags?: readonly string[];
  /** Whether the worker must be able to run shards, and to cut jobs into them. */
  shards?: true;
  /** With `shards`: the job is to be cut into shards. Rules from before 0.21.0 have neither this nor `piece`. */
  cut?: true;
  /** With `shards`: the job is a shard. */
  piece?: true;
  /** Whether the worker must be able to run workflows. */
  workflows?: true;
  /** With `workflows` or `cut`: a run that has begun waits for the job. */
  inner?: true;
  /** With `workflows`: it has a step in another group, at any depth. */
  elsewhere?: true;
  /** Whether the attempts of the run only wait for its parts. See `only-waits.ts`. */
  onlyWaits?: true;
  /** With `onlyWaits`: the schedule of the run is deleted. */
  isLastWait?: true;
  /** Incarnations of the workers that could not read the payload. See `unread-payload.ts`. */
  unreadBy?: readonly string[];
  maxPerNode?: number;
  /** Amounts that the job needs on its node. */
  resources?: Amounts;
}

/** Decides which nodes may run a job, and which of them comes first. See Placement in job.proto. */
export interface PlacementRule extends StoredRule {
  order: NodeOrder;
  /** The rule as it is stored. */
  text: string;
  /** Whether a free worker with a runner for the job may have to leave it to others. */
  binds: boolean;
}

/**
 * Number of slots over which keys are spread. Slots, not keys, are assigned to nodes, because jobs outside the memory
 * of the tracker are searched by their demands, and each key would be a demand of its own.
 */
export const hashSlots = 1_024;

/** Separates the type of a job from its rule in a demand. No type contains it. */
export const ruleMark = '\u001f@';

/**
 * Maximum number of parsed rules in memory. Usually there are few, unless many jobs name nodes or keys of their own.
 */
const maxParsedRules = 10_000;
const parsed = new Map<string, PlacementRule>();

/** Parses a stored rule. The result is shared and must not be changed. */
export function ruleOf(text: string): PlacementRule {
  const known = parsed.get(text);
  if (known !== undefined) return known;
  const stored = JSON.parse(text) as StoredRule;
  const { order = 'ANY', wait, onlyNodes, notNodes, tags, shards, workflows, maxPerNode, resources } = stored;
  const binds = [wait, onlyNodes, notNodes, tags, shards, workflows, maxPerNode, resources].some(
    (member) => member !== undefined,
  );
  const rule = Object.freeze({ ...stored, order, text, binds });
  if (parsed.size >= maxParsedRules) parsed.clear();
  parsed.set(text, rule);
  return rule;
}

/** The members of a job or a row from which its demand follows. */
export interface Demanding {
  type: string;
  policy: { placement?: PlacementRule | undefined };
}

/** Returns what a job demands of a worker: a runner for its type, and perhaps certain nodes. */
export function demandOf({ type, policy: { placement } }: Demanding): string {
  if (placement?.binds !== true) return type;
  // Equal demands share one string, because it is compared and hashed many times for each job.
  let byType = demands.get(placement);
  if (byType === undefined) demands.set(placement, (byType = new Map<string, string>()));
  let demand = byType.get(type);
  if (demand === undefined) byType.set(type, (demand = type + ruleMark + placement.text));
  return demand;
}

const demands = new WeakMap<PlacementRule, Map<string, string>>();

const read = new Map<string, Demanding>();

/** Parses a demand. */
export function readDemand(demand: string): Demanding {
  const known = read.get(demand);
  if (known !== undefined) return known;
  const at = demand.indexOf(ruleMark);
  const demanding =
    at < 0
      ? { type: demand, policy: {} }
      : { type: demand.slice(0, at), policy: { placement: ruleOf(demand.slice(at + ruleMark.length)) } };
  if (read.size >= maxParsedRules) read.clear();
  read.set(demand, demanding);
  return demanding;
}

/** Whether a job with this rule, or one of its steps, has a data period. */
export function demandsPeriods(rule: PlacementRule | undefined): boolean {
  return rule?.text.includes('"lts.can:period"') === true;
}

/** The mark of a run whose journal has chunks. See `journal-store.ts`. */
export const chunksTag: string = 'lts.can:journal-chunks';

export function demandsChunks(placement: PlacementRule | undefined): boolean {
  return placement?.tags?.includes(chunksTag) === true;
}

/** Returns the rule with the mark. Its tag comes first, because `withoutOnlyWaits` removes the last. */
export function ruleForChunks(placement: PlacementRule | undefined): PlacementRule {
  if (placement && demandsChunks(placement)) return placement;
  const rule = JSON.parse(placement?.text ?? '{}') as StoredRule;
  return ruleOf(JSON.stringify({ ...rule, tags: [chunksTag, ...(rule.tags ?? [])] }));
}
