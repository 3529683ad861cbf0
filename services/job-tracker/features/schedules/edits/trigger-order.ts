import type { StartCheck } from '../../../../../shared/access/job-rights.ts';
import type { Job, Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { PlanRow } from '../../../../../shared/rerun/plan.ts';
import type { ManualPeriod } from '../periods/periods.ts';

/** A request for a manual run. */
export interface TriggerOrder extends Pick<ManualPeriod, 'nominal' | 'isOnlyFirst' | 'mayBeEarly' | 'isRepair'> {
  nodeGroup: string;
  taskId: string;
  /** The check of the jobs that the caller may start. */
  checkStart?: StartCheck | undefined;
  /** UUIDv7 of the run. If empty, one is generated. */
  instanceId: string;
  /** Parameters that are added to those of the job, or replace single ones. */
  extParams: Readonly<Record<string, string>>;
  /** Payload that replaces that of the job. */
  payload: Buffer | undefined;
  /** Scheduled time of the run. 0 means now. */
  scheduledTime: number;
  /** Refuses the run if another one was created after this time. */
  unlessRunAfter?: number;
  /** Maximum number of such runs at the same time, of a schedule that lets its runs overlap. Default: any number. */
  atOnce?: number;
  /** Whether a user has asked for it. Its period then follows from the last runs too (trigger-period.ts). */
  isByUser?: boolean;
  /** Whether the run does not count for its period. A user can ask for that. */
  isSample?: boolean | undefined;
  /** Whether a user has said that its payload or parameters are for the whole period. */
  isWhole?: boolean | undefined;
  /** The only worker that may run it. */
  pin?: Job__Output['pin'];
  /** Payload, content type, parameters, period and shards of an earlier run, which replace those of the job. */
  given?:
    | (Pick<Job__Output, 'payload' | 'whole_payload' | 'content_type' | 'ext_params' | 'repeats' | 'rerun'> &
        Pick<Job, 'data_period' | 'sharding' | 'sample'>)
    | undefined;
}

/** The run of a trigger. */
export interface Triggered {
  instanceId: string;
  waits: boolean;
  /** Whether an earlier call with the same id has made the run. */
  isResent?: true;
  /** The plan, if a user has asked for the run. A repeated call has none. */
  plan?: PlanRow[];
}
