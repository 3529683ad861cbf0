import {
  firstTimeFor,
  type FixedPeriod,
  fixedPeriodOf,
  type PeriodRule,
  periodRuleOf,
  unitOfPeriod,
} from '../../../../shared/calendar/data-period.ts';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { isNever } from '../../../../shared/schedule/never.ts';
import { mayHaveDoneWork, type ObstacleStore } from '../history/done-work.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** The work that a run of a schedule stands for. */
export interface RunPeriod {
  /** The time from which its period follows. */
  nominal: number;
  period?: FixedPeriod | undefined;
  /** Whether a plain job was submitted with these bounds, which then do not follow from its time. */
  isGiven?: boolean;
  /** Whether it does not count for its period: see `sample` in job.proto. */
  isSample?: boolean | undefined;
}

type RunTimes = Pick<InstanceRow, 'scheduledAt' | 'createdAt'>;

/** The end of a run, as a schedule keeps it beyond the retention. */
export interface LastRun extends Pick<InstanceRow, 'id' | 'scheduledAt' | 'state' | 'endedAt'>, Partial<RunPeriod> {
  /** The result of `closesPeriod` while the run was stored. */
  closesPeriod?: boolean;
}

/** Parses the text of `keepLastRuns`. The newest end comes first. */
export function keptRuns(text: string | undefined): LastRun[] {
  return JSON.parse(text ?? '[]') as LastRun[];
}

/** Whether another run for its period would repeat work: it is live, has succeeded, may have, or has saved work. */
export async function closesPeriod(store: ObstacleStore, run: LastRun): Promise<boolean> {
  if (run.endedAt === 0 || run.state === 'SUCCEEDED' || run.state === 'LOST') return true;
  // A part of a stored run may have been rerun since its end was kept.
  return run.closesPeriod === true || mayHaveDoneWork(store, run.id);
}

/** Returns the samples among these runs that may have done part of the work of their period. */
export async function samplesWithWork<Run extends LastRun>(store: ObstacleStore, runs: readonly Run[]): Promise<Run[]> {
  const found: Run[] = [];
  for (const run of runs) if (run.isSample && (await closesPeriod(store, run))) found.push(run);
  return found;
}

export function runPeriodOf(job: Job__Output, scheduledAt: number): RunPeriod {
  const nominal = job.nominal_time || scheduledAt;
  return {
    nominal,
    period: job.data_period ? fixedPeriodOf(job.data_period, job.time_zone, nominal) : undefined,
    ...(job.sample && { isSample: true }),
  };
}

/** Returns the period of a stored run. That of a plain job follows from its first due time. */
export function periodOfRow(job: Job__Output, { scheduledAt, createdAt }: RunTimes): RunPeriod {
  const own = runPeriodOf(job, scheduledAt || Math.max(job.trigger_time, createdAt));
  const isGiven = own.period !== undefined && scheduledAt === 0 && !job.nominal_time && !periodRuleOf(job);
  return isGiven ? { ...own, isGiven } : own;
}

/** Returns the time for which a run starts a follower with this rule. A given period stays the same, if the units fit. */
export function followedTime(rule: PeriodRule | undefined, { nominal, period, isGiven }: RunPeriod): number {
  const slot = rule && period && isGiven ? unitOfPeriod(rule, period) : undefined;
  return rule && slot !== undefined ? firstTimeFor(rule, slot) : nominal;
}

/** Whether a schedule without times runs for a period that is over. One that is not over gets a run each time. */
export function isForPastPeriod(job: Job__Output, { nominal, period }: RunPeriod): boolean {
  return isNever(job.cron_expression) && period !== undefined && period.until <= nominal;
}

/** Returns the job of a run that stands for another time. Its period has fixed bounds. */
export function jobFor(bytes: Buffer, nominal: number): Buffer {
  const job = { ...decodeJob(bytes), nominal_time: nominal };
  return encodeJob({ ...job, data_period: runPeriodOf(job, nominal).period ?? null });
}

/** Adds to runs what their jobs say about their periods. */
export async function withPeriods<Row extends RunTimes & { id: string }>(
  store: WithStatus<'findJobs'>,
  rows: readonly Row[],
): Promise<(Row & RunPeriod)[]> {
  const found: (Row & RunPeriod)[] = [];
  while (found.length < rows.length)
    for (const job of await store.status.findJobs(rows.slice(found.length).map(({ id }) => id))) {
      const row = rows[found.length] as Row;
      found.push({ ...row, ...periodOfRow(decodeJob(job), row) });
    }
  return found;
}
