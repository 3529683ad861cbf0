import { Histogram } from '../../../../shared/metrics/histogram.ts';
import type { RunCounts } from './run-counts.ts';

/** Maximum number of pairs of group and type that are counted apart, and of groups. Each pair is 22 series. */
const maxPairs = 200;
const maxGroups = 200;
/** The name under which further types and groups are counted. */
const other = 'other';

const totalNames = ['submitted', 'succeeded', 'failed', 'lost', 'cancelled', 'retried'] as const;

/** The runs of one group and type since the process started. */
export interface PairTotals {
  readonly nodeGroup: string;
  /** Undefined for runs that ended while they were not on a worker. */
  readonly type: string | undefined;
  readonly numbers: Record<(typeof totalNames)[number], number>;
  readonly waited: Histogram;
  readonly ran: Histogram;
}

/** Counts of runs that never reset, for Prometheus. They stay when their group moves to another tracker. */
export class RunTotals {
  readonly #byGroup = new Map<string, Map<string | undefined, PairTotals>>();
  #pairs = 0;

  add(nodeGroup: string, type: string | undefined, { numbers, waited, ran }: RunCounts): void {
    const totals = this.of(nodeGroup, type);
    for (const name of totalNames) totals.numbers[name] += numbers[name];
    waited.addTo(totals.waited);
    ran.addTo(totals.ran);
  }

  /** Returns the totals in which runs of this group and type count. */
  of(nodeGroup: string, type: string | undefined): PairTotals {
    const group = this.#byGroup.has(nodeGroup) || this.#byGroup.size < maxGroups ? nodeGroup : other;
    const types = this.#byGroup.getOrInsertComputed(group, () => new Map());
    const name = type === undefined || types.has(type) || this.#pairs < maxPairs ? type : other;
    let totals = types.get(name);
    if (totals !== undefined) return totals;
    const numbers = { submitted: 0, succeeded: 0, failed: 0, lost: 0, cancelled: 0, retried: 0 };
    totals = { nodeGroup: group, type: name, numbers, waited: new Histogram(), ran: new Histogram() };
    types.set(name, totals);
    if (name !== undefined) this.#pairs++;
    return totals;
  }

  all(): PairTotals[] {
    return [...this.#byGroup.values()].flatMap((types) => [...types.values()]);
  }
}
