/** The settings of graphile-worker that the benchmark varies; those left out stay at the library's defaults. */
export interface GraphileSettings {
  url: string;
  /** Concurrent connections to PostgreSQL. */
  maxPoolSize: number;
  /** Whether each worker of the work is a runner. Otherwise one runner has all slots of a process. */
  hasRunnerForEach?: boolean;
  worker: {
    concurrentJobs?: number;
    localQueue?: { size: number };
    /** Milliseconds; 0 puts what completes at the same time into one statement. */
    completeJobBatchDelay?: number;
    failJobBatchDelay?: number;
  };
}

/** As its documentation tunes it for throughput. */
export const documentedSettings: Omit<GraphileSettings, 'url'> = {
  maxPoolSize: 26,
  worker: { concurrentJobs: 24, localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 },
};

/** The name of the only task. */
export const taskName = 'bench';

/** The payload of a job. */
export interface GraphilePayload {
  number: number;
  data: string;
}

/** A lost connection to PostgreSQL ends the benchmark: its figure would mean nothing. */
export function rethrow(error: Error): void {
  throw error;
}
