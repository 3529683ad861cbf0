import { isChosen } from '../../services/job-tracker/store/group-choice.ts';
import type {
  CountedRuns,
  CountsFilter,
  SeenRelease,
  StatisticsStore,
  Bucket,
} from '../../services/job-tracker/store/statistics-store.ts';

/** The statistics, in memory. */
export class MemoryStatistics implements StatisticsStore {
  readonly #counts = new Map<string, CountedRuns>();
  readonly #releases = new Map<string, SeenRelease>();

  async writeCounts(process: number, rows: readonly CountedRuns[]): Promise<void> {
    for (const row of rows)
      this.#counts.set(JSON.stringify([row.nodeGroup, row.type ?? null, row.bucket, row.at, process]), row);
  }

  async readCounts({ of, nodeGroup, type, bucket, from, until }: CountsFilter): Promise<CountedRuns[]> {
    const isOf = (row: CountedRuns): boolean => {
      if (of === 'everything') return row.nodeGroup === '' && row.type === undefined;
      if (row.nodeGroup === '' || !isChosen(row.nodeGroup, nodeGroup)) return false;
      return of === 'groups' ? row.type === undefined : row.type !== undefined && (type ?? row.type) === row.type;
    };
    return [...this.#counts.values()]
      .filter((row) => isOf(row) && row.bucket === bucket && row.at >= from && row.at < until)
      .toSorted((a, b) => a.at - b.at);
  }

  async forgetCounts(period: Bucket, before: number): Promise<number> {
    const old = [...this.#counts].filter(([, row]) => row.bucket === period && row.at < before);
    for (const [key] of old) this.#counts.delete(key);
    return old.length;
  }

  async saveRelease(release: SeenRelease): Promise<void> {
    const key = JSON.stringify([release.nodeGroup, release.name]);
    if (!this.#releases.has(key)) this.#releases.set(key, release);
  }

  async listReleases(nodeGroup: string, until: number, limit: number): Promise<SeenRelease[]> {
    return [...this.#releases.values()]
      .filter((release) => release.firstAt < until && isChosen(release.nodeGroup, nodeGroup))
      .toSorted((a, b) => b.firstAt - a.firstAt || (a.name < b.name ? -1 : 1))
      .slice(0, limit);
  }
}
