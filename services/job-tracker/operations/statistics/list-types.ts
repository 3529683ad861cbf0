import type { ListTypesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListTypesRequest.ts';
import type { ListTypesResponse } from '../../../../shared/grpc/generated/lts/v1/ListTypesResponse.ts';
import { type CountedRuns, hourMs, minuteMs, type StatisticsStore } from '../../store/statistics-store.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { RunCounts } from './run-counts.ts';
import { byBucket, toNumbers } from './series.ts';
import { partAt, partsOfRange, timeRange } from './time-range.ts';
import { pageOf, pageSize } from '../../../../shared/grpc/pages.ts';

/** Maximum length of a range that is read by the minute. */
const maxMinuteRangeMs = 3 * hourMs;

/** Counts of one type, in the form in which they are sorted. */
interface TypeCounts {
  nodeGroup: string;
  type: string;
  counts: RunCounts;
  ended: number[];
  failed: number[];
}

/** Lists the types of jobs with their counts over a time range. */
export async function listTypes(
  store: StatisticsStore,
  request: ListTypesRequest__Output,
  now: number,
): Promise<ListTypesResponse> {
  const range = timeRange(request.time_from, request.time_before, now, 24 * hourMs);
  const limit = pageSize(request.page_size, 100, 1_000);
  const bucket = range.until - range.from <= maxMinuteRangeMs && range.from > now - 24 * hourMs ? minuteMs : hourMs;
  const rows = await store.readCounts({
    of: 'types',
    nodeGroup: chosenGroups(request.node_group, request.node_groups),
    bucket,
    from: range.from - (range.from % bucket),
    until: range.until,
  });
  const ofTypes = new Map<string, CountedRuns[]>();
  for (const row of rows) {
    const key = `${row.nodeGroup}\n${row.type}`;
    ofTypes.getOrInsert(key, []).push(row);
  }
  const types = [...ofTypes.values()]
    .map((counted): TypeCounts => {
      const [first] = counted;
      const [nodeGroup, type] = [first?.nodeGroup ?? '', first?.type ?? ''];
      const sum: TypeCounts = { nodeGroup, type, counts: new RunCounts(), ended: zeros(), failed: zeros() };
      for (const [at, counts] of byBucket(counted)) {
        const part = partAt(range, at);
        sum.counts.append(counts);
        sum.failed[part] = (sum.failed[part] ?? 0) + failuresOf(counts);
        sum.ended[part] = (sum.ended[part] ?? 0) + counts.numbers.succeeded + failuresOf(counts);
      }
      return sum;
    })
    .toSorted(
      (a, b) =>
        failuresOf(b.counts) - failuresOf(a.counts) ||
        b.counts.numbers.started - a.counts.numbers.started ||
        (`${a.nodeGroup} ${a.type}` < `${b.nodeGroup} ${b.type}` ? -1 : 1),
    );
  const { page, more, nextToken } = pageOf(types, request.page_token, limit);
  return {
    types: page.map(({ nodeGroup, counts, ...rest }) => ({
      ...rest,
      node_group: nodeGroup,
      numbers: toNumbers(counts),
    })),
    more,
    next_page_token: nextToken,
  };
}

function zeros(): number[] {
  return Array.from({ length: partsOfRange }, () => 0);
}

function failuresOf({ numbers }: RunCounts): number {
  return numbers.failed + numbers.lost;
}
