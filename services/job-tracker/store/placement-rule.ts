import type { Amounts } from '../../../shared/job/resources.ts';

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
  /** The marks of these names. Only `ruleFor` sets them. */
  unreadBy?: readonly string[] | undefined;
  unknownMembers?: readonly string[] | undefined;
}

/**
 * Number of slots over which keys are spread. Slots, not keys, are assigned to nodes, because jobs outside the memory
 * of the tracker are searched by their demands, and each key would be a demand of its own.
 */
export const hashSlots = 1_024;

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

/** Whether a job with this rule, or one of its steps, has a data period. */
export function demandsPeriods(rule: PlacementRule | undefined): boolean {
  return rule?.text.includes('"lts.can:period"') === true;
}
