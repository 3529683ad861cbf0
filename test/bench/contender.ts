/** The work of one contender. It is the same for all, except for the calls in flight. */
export interface Work {
  /** Submits all jobs as fast as possible, one at a time after an idle moment, or all before the workers start. */
  scenario: 'throughput' | 'latency' | 'backlog';
  /** Number of measured jobs. */
  jobs: number;
  /** Number of jobs before the measured ones, which open connections and warm up the code. */
  warmUp: number;
  /** Calls in flight during the warm-up. Default: `inFlight`. */
  warmUpInFlight?: number;
  /** Jobs per submit call. */
  batch: number;
  /** Submit calls in flight at once. */
  inFlight: number;
  /** Bytes of payload per job. */
  payload: number;
  /** Jobs a second at which they are submitted. Default: as fast as possible. */
  rate?: number | undefined;
  /** The keys among which the jobs are spread, and how many jobs of each may run at once. Default: jobs without a key. */
  keys?: { count: number; maxRunning?: number | undefined } | undefined;
  /** The workers. Default: one process with the slots with which the contender is fastest. */
  workers?: { processes: number; perProcess: number; slots: number };
  /** Set if each job takes time, writes two log lines and sends its result back, as far as the contender can. */
  application?: {
    runMs: number;
    /** Whether each caller waits for its result. Jobs then write no log. */
    isAwaited?: boolean;
  };
}

/** Percentiles of many durations, in milliseconds. */
export interface Percentiles {
  p50: number;
  p99: number;
}

/** Results of one contender in one round. */
export interface Measurement {
  /** Jobs a second, from the first submit call to the last durable end of a job. */
  jobsPerSecond: number;
  /** Time from the call that submits a job to the start of its runner. */
  submitToStartMs: Percentiles;
  /** Median time of a submit call, with the wait for the result if there is one. */
  callMs: number;
  /** Jobs that were acked to the producer and never ran. */
  lost: number;
  /** Number of repeated runs. */
  duplicates: number;
  /** Number of results that did not come back to the producer, or came again. */
  wrongResults: number;
  /** Processor time of all processes for each job, in microseconds. */
  processorUs: number;
}

/** A job system with its real servers, a producer and a worker, each a process of its own. */
export interface Contender {
  readonly name: string;
  /** Submit calls in flight with which it does the most jobs per second, found with 100 jobs a call on two cores. */
  readonly fastestInFlight: number;
  /** Set if a round of single submits would take minutes, so that it gets fewer. */
  readonly isSlowAtSingleJobs?: boolean | undefined;
  /** Starts the servers on an empty store. */
  start(): Promise<void>;
  run(work: Work): Promise<Measurement>;
  /** Stops everything and deletes the store. */
  stop(): Promise<void>;
}
