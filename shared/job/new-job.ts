import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type {
  AsInput,
  Duration,
  EnumName,
  NewPlacement,
  NewRetryPolicy,
  NewSharding,
  NewStreamSettings,
  NewWait,
  NewWorkflow,
  OrUndefined,
} from './new-fields.ts';
import type { Moment } from '../time/given-time.ts';

export type { EnumName, NewPlacement, NewRetryPolicy } from './new-fields.ts';

/** Policy for scheduled times at which no JobTracker could fire: see MisfirePolicy in job.proto. */
export interface NewMisfirePolicy {
  /** Selects the missed times that run. Default FIRE_ONCE. */
  action?: EnumName<'MISFIRE_ACTION', 'SKIP' | 'FIRE_ONCE' | 'FIRE_ALL'>;
  /** Maximum delay of a fire that still counts as on time, in milliseconds. Default 60,000. */
  threshold?: number;
  /** FIRE_ALL: maximum missed times that run, newest first. Default 100. */
  newest?: number;
  /** FIRE_ALL: maximum age of missed times that run, in milliseconds. Default: no limit. */
  window?: number;
}

/** Policy for a fire while earlier runs of the schedule are live: see BlockingPolicy in job.proto. */
export interface NewBlockingPolicy {
  /** Strategy for the fire. Default DISCARD_LATER; SERIAL if each data period runs once; CONCURRENT with `rely_on_prev_cycle: false`. */
  strategy?: EnumName<'BLOCKING_STRATEGY', 'SERIAL' | 'DISCARD_LATER' | 'COVER_EARLY' | 'CONCURRENT'>;
  /**
   * SERIAL: maximum number of waiting runs, default 1. CONCURRENT: maximum number of concurrent runs, default
   * unlimited.
   */
  limit?: number;
}

/** The calendar of a schedule: see CalendarUse in job.proto. */
export interface NewCalendarUse {
  /** Name of the calendar, which must exist. */
  name: string;
  /** Moves the times of a closed day to the next open day or the one before. SKIP leaves them out, and is the default only without a `data_period`. */
  shift?: EnumName<'CALENDAR_SHIFT', 'NEXT' | 'PREVIOUS' | 'SKIP'>;
  /** Fires only on this open day of each month: 1 is the first, -1 the last. */
  open_day?: number;
}

/** The period that a run is for: see DataPeriod in job.proto. Give `unit`, or `from` and `until`. */
export interface NewDataPeriod {
  /** Unit of `offset` and `length`, in the job's `time_zone`. Weeks begin on Monday. */
  unit?: EnumName<'PERIOD_UNIT', 'HOUR' | 'DAY' | 'WEEK' | 'MONTH'>;
  /** Start, in units after the one that contains the scheduled time. Default: minus `length`. */
  offset?: number;
  /** Number of units. Default 1. */
  length?: number;
  /** Start of a fixed period, inclusive: milliseconds since 1970 UTC, or a Date. */
  from?: number | Moment;
  /** End of a fixed period, exclusive. */
  until?: number | Moment;
}

/** Options for interpreting a cron expression. */
export interface CronReading {
  /** Dialect of the expression. Default AUTO, which detects it and refuses ambiguous expressions. */
  cron_dialect?: EnumName<'CRON_DIALECT', 'AUTO' | 'UNIX' | 'QUARTZ' | 'NODE'>;
  /** IANA time zone. Default UTC. */
  time_zone?: string;
  /**
   * Handling of a local time that the clock skips. Default: a daily expression fires at the first instant after the
   * gap.
   */
  dst_gap?: EnumName<'DST_GAP_POLICY', 'SKIP' | 'RUN_BEFORE' | 'RUN_AFTER'>;
  /** Handling of a local time that occurs twice. Default: a daily expression fires at the first occurrence. */
  dst_overlap?: EnumName<'DST_OVERLAP_POLICY', 'FIRST' | 'SECOND' | 'BOTH'>;
  /** Calendar whose closed times are left out. Needs `time_zone`. */
  calendar?: NewCalendarUse | null;
}

type ConvenienceField =
  | 'payload'
  | 'delay'
  | 'trigger_time'
  | 'execution_timeout'
  | 'start_within'
  | 'max_debounce'
  | 'retry_policy'
  | 'on_worker_loss'
  | 'task_id'
  | 'node_group';
type ConvenienceTimeField =
  | keyof CronReading
  | 'repeat_interval'
  | 'repeat_mode'
  | 'misfire_policy'
  | 'blocking_policy'
  | 'placement'
  | 'sharding'
  | 'stream'
  | 'workflow'
  | 'wait'
  | 'data_period'
  | 'start_time'
  | 'end_time';

/** The members of a job. */
export interface JobMembers extends Omit<Job, ConvenienceField | ConvenienceTimeField>, CronReading {
  /** Your name for the job, unique in its group while the job is live. */
  task_id: string;
  /** TaskTracker group that runs the job. */
  node_group: string;
  /** Data for the runner: bytes, or a string that is sent as UTF-8. Maximum 1 MiB. */
  payload?: Uint8Array | string;
  /** Earliest start: milliseconds since 1970 UTC, or a Date. */
  trigger_time?: number | Moment;
  /** Timeout of one attempt in milliseconds. 0 means no limit. */
  execution_timeout?: number;
  /** Milliseconds within which the run must begin. Later it fails without running. 0 means no limit. */
  start_within?: number;
  /** With `replace_on_exist`: the most milliseconds from the first submission to the due time. 0 means no limit. */
  max_debounce?: number;
  /** Backoff between attempts. Default: 30 s before each retry. */
  retry_policy?: NewRetryPolicy | null;
  /** Handling of a running attempt whose worker is lost. Default REQUEUE. */
  on_worker_loss?: EnumName<'ON_WORKER_LOSS', 'REQUEUE' | 'FAIL'>;
  /** Interval between fires in milliseconds. */
  repeat_interval?: number;
  /** Way to measure the interval: from fire to fire (FIXED_RATE, the default), or from the end of a run. */
  repeat_mode?: EnumName<'REPEAT_MODE', 'FIXED_RATE' | 'FIXED_DELAY'>;
  /** Handling of missed times. Default: FIRE_ONCE after 60 s. */
  misfire_policy?: NewMisfirePolicy | null;
  /** Handling of a fire while earlier runs of the schedule are live. */
  blocking_policy?: NewBlockingPolicy | null;
  /** Nodes that may run the job. Default: the next free worker. */
  placement?: NewPlacement | null;
  /** Splits the job into shards, or runs it once on each worker. */
  sharding?: NewSharding | null;
  /** Settings that replace those in the code of a stream. */
  stream?: NewStreamSettings | null;
  /** Steps to run instead of a runner. */
  workflow?: NewWorkflow | null;
  /** Waits for a time, a signal or an approval. Mostly a step of a workflow. */
  wait?: NewWait | null;
  /** The period whose data a run processes, such as `{ unit: 'MONTH' }` for the month before. */
  data_period?: NewDataPeriod | null;
  /** Earliest fire time of the schedule: milliseconds since 1970 UTC, or a Date. */
  start_time?: number | Moment;
  /** Latest fire time of the schedule: milliseconds since 1970 UTC, or a Date. */
  end_time?: number | Moment;
}

/**
 * A job to submit. It has the fields and limits of lts.v1.Job, and also accepts strings, dates and short enum names.
 * Values are checked, not coerced: "5" is not a number. With a `cron_expression` or a `repeat_interval`, it is a
 * schedule.
 */
export type NewJob = OrUndefined<JobMembers>;

/** A job as the methods of the client take it: a NewJob that may have `payload_json`, and durations such as "30s". */
export type JobInput = AsInput<NewJob> & {
  /** Time until the job is due, in place of `trigger_time`. It counts from the time of `instance_id`, if there is one. */
  delay?: Duration | undefined;
};
