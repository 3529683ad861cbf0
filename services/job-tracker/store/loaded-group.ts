import type { GroupLimits } from './group-limits.js';

/** A node group as its new owner loads it. */
export interface LoadedGroup {
  nodeGroup: string;
  waiting: number;
  ready: number;
  /** Limits of the group. Undefined means that it has none of its own. */
  limits?: GroupLimits | undefined;
}

/** Number of rows of a group. Undefined means that there are more than were counted. */
export interface GroupCounts {
  /** Instances that wait for their time, their retry or another run of the task. */
  waiting: number | undefined;
  ready: number | undefined;
}
