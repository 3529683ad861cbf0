import { mayRun } from '../../services/job-tracker/dispatch/choose-worker.js';
import type { CommitBatch } from '../../services/job-tracker/store/queue-store.js';
import type { Outcome } from '../../services/job-tracker/store/transitions.js';
import type { Placement } from '../../shared/grpc/generated/lts/v1/Placement.js';
import { Random } from './random.js';
import type { Row, Tables } from './store/rows.js';

/** Tag of the first worker in each group, which runs all types. */
export const firstTag = 'first';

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
  };
}

/** Compares each start with the placement of its job. */
export class PlacementChecks {
  readonly #violate: (message: string) => void;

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
  }

  #check(row: Row, tables: Tables, later: ReadonlySet<Row>): void {
    const { placement } = row.policy;
    if (placement === undefined) return;
    const { nodeId } = row.worker;
    const tags = new Set(nodeId.endsWith('-1') ? [firstTag] : []);
    if (!mayRun(placement, { identity: row.worker, tags, runsShards: true, runsWorkflows: true }))
      this.#violate(`${row.id} was started on ${nodeId}, against its placement ${placement.text}`);
    const { key, maxPerNode = Number.POSITIVE_INFINITY } = placement;
    const running = tables
      .in('EXECUTING', 'CANCELLING')
      .filter((each) => each.worker.nodeId === nodeId && each.policy.placement?.key === key && !later.has(each));
    if (running.length > maxPerNode)
      this.#violate(`${running.length} jobs with the key ${key} run on ${nodeId}, ${row.id} allows ${maxPerNode}`);
  }
}
