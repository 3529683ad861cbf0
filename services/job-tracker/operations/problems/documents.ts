/** The documents in which trackers share what they have found. Each has one writer at a time. */
import type { DocumentKind } from '../../store/catalog/catalog.ts';
import type { OpenPeriods } from './open-periods.ts';
import type { Deadline } from './deadlines.ts';
import type { Tally } from './end-tallies.ts';
import type { Departure, WorkerRecord } from './gone-workers.ts';
import type { Problem } from './problem.ts';
import type { Suspects } from './standstills.ts';

/** The conditions of the groups of a partition. That of partition 0 also has those of the whole store. */
export interface PartitionReport {
  problems: Problem[];
  /** Whether there are more problems than fit. */
  isTruncated: boolean;
  workers: WorkerRecord;
  suspects?: Suspects | undefined;
  crashes?: Departure[] | undefined;
  /** The trackers and gateways, for partition 0. */
  servers?: WorkerRecord | undefined;
}

/** The results of reading the ended runs of a partition. They are stored with the time up to which they are complete. */
export interface EndsReport {
  readUntil: number;
  tallies: Tally[];
  deadlines: Deadline[];
  /** Undefined in the report of a tracker before 0.24.0. */
  periods?: OpenPeriods[];
}

/** The view of one tracker. It writes this at least once a minute while it owns a partition. */
export interface TrackerReport {
  at: number;
  /** The partitions whose documents it keeps up to date. */
  partitions: number[];
  problems: Problem[];
  /** Its incarnation, if that has shut down. */
  left?: string;
}

/** The part of a channel's state that is a problem. */
export interface ChannelHealth {
  failure?: { since: number; error: string; isPartial?: boolean } | undefined;
}

/** By the number of the partition. */
export const partitionReports: DocumentKind<PartitionReport> = 'partition-report';
export const endsReports: DocumentKind<EndsReport> = 'ends-report';
/** By node id. */
export const trackerReports: DocumentKind<TrackerReport> = 'tracker-report';
/** By the name of the channel. */
export const channelStates = 'channel-state';
