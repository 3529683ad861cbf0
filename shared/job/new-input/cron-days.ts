import { periodRuleOf } from '../../calendar/data-period.ts';
import { splitFields } from '../../schedule/cron-dialect.ts';
import type { AnyJob } from '../job-field.ts';
import { splitExpressions } from '../../schedule/lists/cron-list.ts';

/** Returns a mistake if Spring, whose expressions have six fields too, would fire on fewer days. */
export function bothDayFields({ cron_expression: expression = '', cron_dialect: dialect }: AnyJob): string | undefined {
  return splitExpressions(expression)
    .map((each) => mistakeOf(each, dialect))
    .find(Boolean);
}

function mistakeOf(expression: string, dialect: AnyJob['cron_dialect']): string | undefined {
  const fields = splitFields(expression);
  const [day = '*', weekday = '*'] = [fields[3], fields[5]];
  if (fields.length !== 6 || dialect === 'CRON_DIALECT_NODE' || [day, weekday].some((each) => /^[*?]$/.test(each)))
    return undefined;
  return `"${expression}" fires on the days ${day} and also on each ${weekday}, whereas Spring needs both; for the first Saturday of a month write * and SAT#1, or confirm this reading with the dialect NODE`;
}

/** Returns a mistake if a schedule with monthly periods names a day that some months lack. */
export function shortMonths(job: AnyJob): string | undefined {
  const rule = job.data_period ? periodRuleOf(job) : undefined;
  const [expression = '', ...others] = splitExpressions(job.cron_expression ?? '');
  if (rule?.unit !== 'MONTH' || others.length > 0) return undefined;
  const fields = splitFields(expression);
  const [day = '', month] = fields.slice(fields.length === 5 ? 2 : 3);
  if (month !== '*' || !/^(29|30|31)$/.test(day)) return undefined;
  return `"${expression}" does not fire in shorter months, so their periods get no run; write L for the last day of each month`;
}
