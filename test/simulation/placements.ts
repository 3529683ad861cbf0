import { mayRun } from '../../services/job-tracker/core/dispatch/choose-worker.ts';
import type { CommitBatch } from '../../services/job-tracker/store/queue-store.ts';
import type { Outcome } from '../../services/job-tracker/store/transitions.ts';
import type { Placement } from '../../shared/grpc/generated/lts/v1/Placement.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { capabilityTags } from '../../shared/job/job-tree.ts';
import { Random } from './random.ts';
import { partCount } from './sim-parts.ts';
import type { Row, Tables } from './store/rows.ts';

/** Tag of the first worker in each group, which runs all types. */
const firstTag = 'first';

export function tagsOf(nodeId: string): string[] {
  return [...(nodeId.endsWith('-1') ? [firstTag] : []), ...capabilityTags];
}

/** Whether a group has resources. Every second one has none, because the dispatcher takes another path for those. */
const hasResources = (nodeGroup: string): boolean => /[13579]$/.test(nodeGroup);

/** Returns the resources that a node offers. The first worker of a group has enough for every job. */
export function offerOf(nodeGroup: string, nodeId: string): Record<string, string> {
  if (!hasResources(nodeGroup)) return {};
  if (nodeId.endsWith('-1')) return { cpu: '2', gpu: '1' };
  return nodeId.endsWith('-2') ? { cpu: '1.5' } : {};
}

/** Needs of jobs. Their sums are exact in binary numbers. */
const needs: readonly Record<string, string>[] = [
  { cpu: '0.5' },
  { cpu: '1' },
  { cpu: '2' },
  { cpu: '0.25', gpu: '1' },
];

/** Returns the needs of a job or a schedule, or none. They follow only from the id. */
export function makeNeeds(id: string, nodeGroup: string): Record<string, string> | undefined {
  const random = new Random(Number.parseInt(id.slice(-8), 16) + 5);
  return hasResources(nodeGroup) && random.chance(0.5) ? random.pick(needs) : undefined;
}

const orders = ['FIRST', 'LAST', 'TURN', 'HASH', 'LEAST_USED', 'LONGEST_UNUSED', 'RANDOM', 'LEAST_LOADED'] as const;

/**
 * Returns a placement that the first worker of the group always meets, or undefined for most jobs. It follows only from
 * the id.
 */
export function makePlacement(id: string, nodeGroup: string): Placement | undefined {
  const random = new Random(Number.parseInt(id.slice(-8), 16));
  if (!random.chance(0.3)) return undefined;
  const [first, second] = [1, 2].map((i) => `worker-${nodeGroup.replace('group-', '')}-${i}`) as [string, string];
  const order = random.pick([undefined, ...orders]);
  const nodes = random.pick([[], [], [first], [second], [first, second], [first, 'elsewhere']]);
  const isDefinite = order !== undefined && order !== 'RANDOM' && order !== 'LEAST_LOADED';
  const only = nodes.includes(first) && random.chance(0.5);
  return {
    ...(order === undefined ? {} : { order: `NODE_ORDER_${order}` }),
    key: random.pick(['', 'red', 'blue']),
    wait: (isDefinite || (nodes.length > 0 && !only)) && random.chance(0.5),
    nodes,
    only_nodes: only,
    not_nodes: nodes.includes(second) || random.chance(0.8) ? [] : [second],
    tags: random.chance(0.15) ? [firstTag] : [],
    max_per_node: random.chance(0.2) ? random.int(1, 2) : 0,
    resources: makeNeeds(id, nodeGroup) ?? {},
  };
}

/** Returns the needs of a run as its job has them. A run that waits for parts, or only reports a result, has none. */
function needsOf({ id, job }: Row): [name: string, need: string][] {
  const { placement, sharding, parent, known_result: knownResult } = decodeJob(job);
  const needsNothing = sharding !== null || knownResult !== undefined || (parent === null && partCount(id) > 0);
  return needsNothing ? [] : Object.entries(placement?.resources ?? {});
}

/** Compares each start with the placement of its job. */
export class PlacementChecks {
  readonly #violate: (message: string) => void;
  readonly #needs = new WeakMap<Row, [string, string][]>();

  constructor(violate: (message: string) => void) {
    this.#violate = violate;
  }

  committed({ transitions }: CommitBatch, outcomes: readonly Outcome[], tables: Tables): void {
    const started = outcomes.flatMap((outcome, i) => {
      const t = transitions[i];
      if (t?.kind === 'start' && outcome.kind === 'start' && outcome.started) return tables.rows.get(t.seq) ?? [];
      const isStarted = outcome.kind === 'admit' && 'placement' in outcome && outcome.placement === 'started';
      return isStarted ? (tables.rows.get(outcome.seq) ?? []) : [];
    });
    // A limit counts what runs when its job starts.
    started.forEach((row, i) => this.#check(row, tables, new Set(started.slice(i + 1))));
    this.#checkOffers(tables);
  }

  /** Compares the needs of the jobs on each node with its offer. */
  #checkOffers(tables: Tables): void {
    const used = new Map<string, number>();
    for (const row of tables.in('EXECUTING', 'CANCELLING')) {
      const { id, nodeGroup, worker } = row;
      if (!this.#needs.has(row)) this.#needs.set(row, needsOf(row));
      for (const [name, need] of this.#needs.get(row) ?? []) {
        const resource = `${name} of ${worker.nodeId}`;
        const [sum, offered] = [
          (used.get(resource) ?? 0) + Number(need),
          Number(offerOf(nodeGroup, worker.nodeId)[name] ?? 0),
        ];
        used.set(resource, sum);
        if (sum > offered) this.#violate(`with ${id}, jobs need ${sum} ${resource}, which offers ${offered}`);
      }
    }
  }

  #check(row: Row, tables: Tables, later: ReadonlySet<Row>): void {
    const { placement } = row.policy;
    if (placement === undefined) return;
    const { nodeId } = row.worker;
    const tags = new Set(tagsOf(nodeId));
    const { resources: _needs, ...nodeRule } = placement;
    if (
      !mayRun(nodeRule, {
        identity: row.worker,
        tags,
        offer: new Map(),
        runsShards: true,
        runsWorkflows: true,
        cutsJobs: true,
      })
    )
      this.#violate(`${row.id} was started on ${nodeId}, against its placement ${placement.text}`);
    const { key, maxPerNode = Number.POSITIVE_INFINITY } = placement;
    const running = tables
      .in('EXECUTING', 'CANCELLING')
      .filter((each) => each.worker.nodeId === nodeId && each.policy.placement?.key === key && !later.has(each));
    if (running.length > maxPerNode)
      this.#violate(`${running.length} jobs with the key ${key} run on ${nodeId}, ${row.id} allows ${maxPerNode}`);
  }
}
