import { LtsError } from '../../errors/lts-error.ts';
import { parseInstant } from '../../schedule/instant.ts';
import { fieldsWhere } from '../job-fields.ts';

const timeFields = fieldsWhere(({ form }) => form === 'time');

/** Converts times in ISO 8601 to milliseconds. Throws INVALID_ARGUMENT for a date without a time and a zone. */
export function withTimes(job: object, fields: readonly string[] = timeFields): object {
  let converted = job as Record<string, unknown>;
  const period = converted['data_period'];
  if (period instanceof Object) converted = { ...converted, data_period: withTimes(period, ['from', 'until']) };
  for (const field of fields) {
    const value = converted[field];
    if (typeof value !== 'string' || !/^\d{4}-/.test(value)) continue;
    const time = /[T ]/i.test(value) ? parseInstant(value) : undefined;
    if (time === undefined)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `${field} is not an exact moment; give the time and its zone, such as 2026-12-31T23:00:00Z`,
      );
    converted = { ...converted, [field]: time };
  }
  return converted;
}
