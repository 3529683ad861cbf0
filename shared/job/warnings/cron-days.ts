import { splitFields } from '../../schedule/cron-dialect.js';
import type { AnyJob } from '../job-field.js';
import { splitExpressions } from '../../schedule/lists/cron-list.js';

/** Returns a warning if Spring, whose expressions have six fields too, would fire on fewer days. */
export function bothDayFields({ cron_expression: expression = '', cron_dialect: dialect }: AnyJob): string | undefined {
  return splitExpressions(expression)
    .map((each) => warningOf(each, dialect))
    .find(Boolean);
}

function warningOf(expression: string, dialect: AnyJob['cron_dialect']): string | undefined {
  const fields = splitFields(expression);
  const [day = '*', weekday = '*'] = [fields[3], fields[5]];
  if (fields.length !== 6 || dialect === 'CRON_DIALECT_NODE' || [day, weekday].some((each) => /^[*?]$/.test(each)))
    return undefined;
  return `"${expression}" fires on the days ${day} and also on each ${weekday}, whereas Spring needs both; for the first Saturday of a month write * and SAT#1, or confirm this reading with the dialect NODE`;
}
