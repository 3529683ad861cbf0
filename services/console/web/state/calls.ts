import type { RequestOf, ResponseOf, UnaryName } from '../../../../shared/grpc/methods.ts';

/** JSON form of a message. Fields with default values are omitted; large numbers and bytes (base64) are strings. */
export type Wire<T> = T extends string | boolean
  ? T
  : T extends number
    ? number | string
    : T extends Buffer
      ? string
      : T extends readonly (infer Entry)[]
        ? Wire<Entry>[]
        : { [Key in keyof T]?: Wire<NonNullable<T[Key]>> };

export type Method = UnaryName;
export type Request<M extends Method> = RequestOf<M>;
export type Response<M extends Method> = Wire<ResponseOf<M>>;

/** Short names for the messages that the pages use. */
export type Run = NonNullable<Response<'AdminService/GetInstance'>['instance']>;
export type Job = NonNullable<Run['job']>;
export type Schedule = NonNullable<Response<'ScheduleService/GetSchedule'>['schedule']>;
export type Period = NonNullable<Response<'ScheduleService/ListPeriods'>['periods']>[number];
export type Attempt = NonNullable<Response<'AdminService/ListAttempts'>['attempts']>[number];
export type LogLine = NonNullable<Response<'AdminService/ListLogs'>['lines']>[number];
export type Queue = NonNullable<Response<'AdminService/ListQueues'>['queues']>[number];
export type Key = NonNullable<Response<'AdminService/ListKeys'>['keys']>[number];
export type Node = NonNullable<Response<'AdminService/ListNodes'>['nodes']>[number];
export type Cause = NonNullable<Response<'StatisticsService/ListFailures'>['causes']>[number];
export type TypeNumbers = NonNullable<Response<'StatisticsService/ListTypes'>['types']>[number];
export type AuditEntry = NonNullable<Response<'AdminService/ListAudit'>['entries']>[number];
export type Cluster = Response<'AdminService/GetCluster'>;

/** Converts a numeric field to a number. An omitted field is 0. */
export function num(value: number | string | undefined): number {
  return Number(value ?? 0);
}
