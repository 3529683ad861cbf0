import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import type { GetSeriesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/GetSeriesRequest.ts';
import type { GetSeriesResponse } from '../../../../shared/grpc/generated/lts/v1/GetSeriesResponse.ts';
import type { Release } from '../../../../shared/grpc/generated/lts/v1/Release.ts';
import type { RunNumbers } from '../../../../shared/grpc/generated/lts/v1/RunNumbers.ts';
import {
  type CountedRuns,
  hourMs,
  minuteMs,
  type SeenRelease,
  type StatisticsStore,
  type Bucket,
} from '../../store/statistics-store.ts';
import { chosenGroups } from '../../core/reads/chosen-groups.ts';
import { minutesKeptMs } from './release-evidence.ts';
import { RunCounts } from './run-counts.ts';
import { type TimeRange, timeRange } from './time-range.ts';

const [maxSteps, usualSteps] = [2_000, 120];
/** Lengths of steps to choose from. */
const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440, 10_080].map((minutes) => minutes * minuteMs);
const maxReleases = 100;

/** Returns the counts of runs in equal steps of time. */
export async function getSeries(
  store: StatisticsStore,
  request: GetSeriesRequest__Output,
  now: number,
): Promise<GetSeriesResponse> {
  const range = timeRange(request.time_from, request.time_before, now, hourMs);
  const { bucket, step } = stepsOf(range, request.step, now);
  const nodeGroup = chosenGroups(request.node_group, request.node_groups);
  const { type } = request;
  const from = range.from - (range.from % step);
  const [rows, releases] = await Promise.all([
    store.readCounts({
      of: type !== undefined ? 'types' : nodeGroup === '' ? 'everything' : 'groups',
      nodeGroup,
      type,
      bucket,
      from,
      until: range.until,
    }),
    store.listReleases(nodeGroup, range.until, maxReleases),
  ]);
  const points = new Map<number, RunCounts>();
  for (const [at, counts] of byBucket(rows)) addTo(points, at - (at % step), counts);
  return {
    points: [...points].map(([at, counts]) => ({ at, numbers: toNumbers(counts) })),
    step,
    releases: releases
      .filter(({ firstAt }) => firstAt >= range.from)
      .toReversed()
      .map(toRelease),
  };
}

/** Chooses the bucket size and the step of a series. Throws INVALID_ARGUMENT. */
function stepsOf({ from, until }: TimeRange, asked: number, now: number): { bucket: Bucket; step: number } {
  const hasMinutes = from >= now - minutesKeptMs;
  const usual = steps.find((step) => (hasMinutes || step >= hourMs) && (until - from) / step <= usualSteps);
  const step = asked === 0 ? (usual ?? Math.ceil((until - from) / usualSteps / hourMs) * hourMs) : asked;
  const bucket = hasMinutes && step % hourMs !== 0 ? minuteMs : hourMs;
  if (step <= 0 || step % bucket !== 0)
    throw invalidField(
      'step',
      `step is ${asked}; use whole ${hasMinutes ? 'minutes' : 'hours, since minutes are kept for two days'} in milliseconds, or 0`,
    );
  if ((until - from) / step > maxSteps)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `the range has more than ${maxSteps} steps of ${step} ms; use a longer step`,
    );
  return { bucket, step };
}

/** Adds up the counts of several processes and groups for each bucket, in the order of time. */
export function byBucket(rows: readonly CountedRuns[]): Map<number, RunCounts> {
  const buckets = new Map<number, RunCounts>();
  for (const { at, counts } of rows) {
    const known = buckets.get(at);
    if (known === undefined) buckets.set(at, RunCounts.fromText(counts));
    else known.merge(RunCounts.fromText(counts));
  }
  return buckets;
}

function addTo(points: Map<number, RunCounts>, at: number, counts: RunCounts): void {
  const known = points.get(at);
  if (known === undefined) points.set(at, counts);
  else known.append(counts);
}

export function toNumbers({ numbers, waited, ran }: RunCounts): RunNumbers {
  return {
    ...numbers,
    waited_median: waited.quantile(0.5),
    waited_p99: waited.quantile(0.99),
    ran_median: ran.quantile(0.5),
    ran_p99: ran.quantile(0.99),
  };
}

export function toRelease({ nodeGroup, name, firstAt }: SeenRelease): Release {
  return { node_group: nodeGroup, name, first_at: firstAt };
}
