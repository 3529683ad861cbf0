import type { RequestOf, ResponseOf } from '../grpc/methods.ts';
import { refuse } from '../job/field-checks.ts';

type List = 'ScheduleService/ListPeriods';

/**
 * Returns the scheduled times with which triggers run a period or a range. A trigger has no such field, because an older
 * tracker would ignore it and run another period. Throws INVALID_ARGUMENT.
 */
export async function timesOfPeriods(
  request: Required<RequestOf<List>>,
  call: (name: List, request: RequestOf<List>) => Promise<ResponseOf<List>>,
): Promise<number[]> {
  const { period } = request;
  if (period === '') refuse('period', period, 'give one such as 2026-12, or leave it out');
  const { periods: all } = await call('ScheduleService/ListPeriods', request);
  if (all.length > 1 && !period.includes('..'))
    refuse(
      'period',
      period,
      `it covers ${all.length} periods of the schedule; a backfill runs the open ones, and a trigger with ${all[0]?.period}..${all.at(-1)?.period} runs all`,
    );
  const periods = all.filter(({ state }) => all.length === 1 || state !== 'no_time');
  const early = periods.find(({ scheduled_time: time }) => time === 0);
  if (early) refuse('period', period, `the period of ${early.period} is not due yet`);
  if (periods.length === 0)
    refuse('period', period, 'the schedule has no scheduled time for these periods; name a single period');
  return periods.map(({ scheduled_time: time }) => time);
}
