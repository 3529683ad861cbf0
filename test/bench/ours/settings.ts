/** Settings of our producer and our workers. */
export interface LtsSettings {
  /** host:port of the JobTrackers. */
  trackers: string[];
  /** host:port of a gateway that relays the streams of the workers. */
  gateway?: string | undefined;
  /** A built checkout of another release, whose libraries are measured. */
  root?: string | undefined;
  /** Folder for the FailStores of the workers. */
  folder: string;
  /** Folder with certificates and token. Undefined with plain text. */
  access?: string;
  /** Number of node groups, each with one worker. */
  groups: number;
  /** Number of simultaneous tasks over all groups. */
  workThreads: number;
  /** Number of other jobs that stay in the queues. Default 0. */
  parked?: number | undefined;
}

/** The limit key of a job. */
export const limitKeyOf = (jobNumber: number, keys: number): string => `customer-${jobNumber % keys}`;

/** The group that runs a job. */
export const nodeGroupOf = (jobNumber: number, groups: number): string => `bench-${jobNumber % groups}`;

/** Node id of the workers of a process that will be killed. */
export const nodeIdOf = (pid: number): string => `worker-${pid}`;
