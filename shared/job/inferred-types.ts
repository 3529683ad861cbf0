/*
 * The types of the fields of jobs. Each entry of the package exports them, because with `declaration: true` the compiler of
 * an application must find a name for each type that it infers.
 */
export type {
  Duration,
  EnumName,
  JsonPayload,
  NewForEach,
  NewPlacement,
  NewRetryPolicy,
  NewSharding,
  NewStepJob,
  NewStreamSettings,
  NewWait,
  NewWorkflow,
  OrUndefined,
} from './new-fields.ts';
export type {
  JobInput,
  JobMembers,
  NewBlockingPolicy,
  NewCalendarUse,
  NewDataPeriod,
  NewMisfirePolicy,
} from './new-job.ts';
export type { Moment, TemporalDuration } from '../time/given-time.ts';
