import type { GroupChoice } from './group-choice.js';

/** Length of the stretches of time whose numbers are kept, in milliseconds. */
export const [minuteMs, hourMs] = [60_000, 3_600_000] as const;
export type Stretch = typeof minuteMs | typeof hourMs;

/** What happened to some runs in one stretch of time, see run-counts.ts. */
export interface CountedRuns {
  /** Empty for all groups together. */
  nodeGroup: string;
  /** Undefined for all types together. */
  type: string | undefined;
  stretch: Stretch;
  /** Start of the stretch. */
  at: number;
  counts: string;
}

/** Selects numbers of whole groups, of all groups together, or of types. */
export interface CountsFilter {
  of: 'everything' | 'groups' | 'types';
  nodeGroup: GroupChoice;
  /** With `types`: only this one. */
  type?: string | undefined;
  stretch: Stretch;
  /** Start of the time range, inclusive, and its end, exclusive. */
  from: number;
  until: number;
}

/** When a release of the code of workers was first seen in a group. */
export interface SeenRelease {
  nodeGroup: string;
  name: string;
  firstAt: number;
}

/** Numbers for people. All calls run beside the commits. */
export interface StatisticsStore {
  /** Stores what one process has counted. Numbers of the same process for the same stretch replace earlier ones. */
  writeCounts(process: number, rows: readonly CountedRuns[]): Promise<void>;
  /** Reads numbers in the order of time. A stretch has a row for each process that has counted in it. */
  readCounts(filter: CountsFilter): Promise<CountedRuns[]>;
  /** Deletes some numbers of stretches that began before this time. Returns how many. */
  forgetCounts(stretch: Stretch, before: number): Promise<number>;
  /** Notes a release. Does nothing if it is known. */
  noteRelease(release: SeenRelease): Promise<void>;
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
