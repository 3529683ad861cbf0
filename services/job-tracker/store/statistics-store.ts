import type { GroupChoice } from './group-choice.ts';

/** Sizes of the time buckets in which counts are kept, in milliseconds. */
export const [minuteMs, hourMs] = [60_000, 3_600_000] as const;
export type Bucket = typeof minuteMs | typeof hourMs;

/** The counts of some runs in one time bucket, see run-counts.ts. */
export interface CountedRuns {
  /** The group. Empty for all groups together. */
  nodeGroup: string;
  /** The type. Undefined for all types together. */
  type: string | undefined;
  bucket: Bucket;
  /** Start of the bucket. */
  at: number;
  counts: string;
}

/** Selects numbers of whole groups, of all groups together, or of types. */
export interface CountsFilter {
  of: 'everything' | 'groups' | 'types';
  nodeGroup: GroupChoice;
  /** The only type to select, with `types`. */
  type?: string | undefined;
  bucket: Bucket;
  /** Start of the time range, inclusive, and its end, exclusive. */
  from: number;
  until: number;
}

/** A release of the workers' code, with the time at which it was first seen in a group. */
export interface SeenRelease {
  nodeGroup: string;
  name: string;
  firstAt: number;
}

/** The counts of runs, and the releases of workers. All calls run beside the commits. */
export interface StatisticsStore {
  /** Stores the counts of one process. They replace its earlier ones for the same bucket. */
  writeCounts(process: number, rows: readonly CountedRuns[]): Promise<void>;
  /** Reads counts in the order of time. A bucket has a row for each process that has counted in it. */
  readCounts(filter: CountsFilter): Promise<CountedRuns[]>;
  /** Deletes some counts of buckets that began before this time. Returns how many. */
  forgetCounts(bucket: Bucket, before: number): Promise<number>;
  /** Stores a release. Does nothing if it is known. */
  saveRelease(release: SeenRelease): Promise<void>;
  /** Lists the newest releases that were first seen before this time, newest first. */
  listReleases(nodeGroup: GroupChoice, until: number, limit: number): Promise<SeenRelease[]>;
}

/** Rows that are written or deleted at once. */
export const statisticsStep = 500;

/** The type as stored: an empty text stands for all types. */
export function typeKey(type: string | undefined): string {
  return type === undefined ? '' : `=${type}`;
}

/** The reverse of `typeKey`. */
export function typeOfKey(key: string): string | undefined {
  return key === '' ? undefined : key.slice(1);
}
