import { entryNameCheck } from '../catalog/field-checks.ts';
import { cronDialects } from '../schedule/cron-dialect.ts';
import { matching, message, milliseconds, oneOf, refuse, whole } from './field-checks.ts';

const cronForm = /^[\x20-\x7e]{0,256}$/;
const zoneForm = /^[A-Za-z0-9._+/-]{0,64}$/;
const timeOfDayForm = /^([01]\d|2[0-3]):[0-5]\d(:[0-5]\d)?$/;

function weekdays(value: unknown, field: string): unknown {
  if (!Array.isArray(value) || value.length > 7) return refuse(field, value, 'give a list of at most 7 days');
  value.forEach((day, index) => whole(1, 7, ' (1 is Monday)')(day, `${field}[${index}]`));
  return value;
}

const timeOfDay = matching(timeOfDayForm, 'give HH:MM or HH:MM:SS', false);

/** Checks of the fields that make a job a schedule, each by itself. */
export const scheduleChecks = {
  cron_expression: cronCheck,
  cron_dialect: oneOf(cronDialects, 'CRON_DIALECT_'),
  time_zone: matching(zoneForm, 'give an IANA time zone such as Europe/Berlin', true),
  dst_gap: oneOf(['SKIP', 'RUN_BEFORE', 'RUN_AFTER'], 'DST_GAP_POLICY_'),
  dst_overlap: oneOf(['FIRST', 'SECOND', 'BOTH'], 'DST_OVERLAP_POLICY_'),
  repeat_mode: oneOf(['FIXED_RATE', 'FIXED_DELAY'], 'REPEAT_MODE_'),
  misfire_policy: message({
    action: oneOf(['SKIP', 'FIRE_ONCE', 'FIRE_ALL'], 'MISFIRE_ACTION_'),
    threshold: milliseconds,
    newest: whole(0, 1_000, ''),
    window: milliseconds,
  }),
  blocking_policy: message({
    strategy: oneOf(['SERIAL', 'DISCARD_LATER', 'COVER_EARLY', 'CONCURRENT'], 'BLOCKING_STRATEGY_'),
    limit: whole(0, 1_000, ''),
  }),
  daily_window: message({ from: timeOfDay, to: timeOfDay, weekdays }),
  calendar: message({
    name: entryNameCheck,
    shift: oneOf(['NEXT', 'PREVIOUS', 'SKIP'], 'CALENDAR_SHIFT_'),
    open_day: whole(-31, 31, ' (-1 is the last open day of the month)'),
  }),
};

/** Whether a valid job is recurring. */
export function isSchedule({
  cron_expression: expression,
  repeat_interval: interval,
}: {
  cron_expression?: string | undefined;
  repeat_interval?: unknown;
}): boolean {
  return (expression ?? '') !== '' || Number(interval ?? 0) > 0;
}

const cronTextCheck = matching(cronForm, 'give a cron expression of at most 256 printable ASCII characters', true);

function cronCheck(value: unknown, field: string): unknown {
  return cronTextCheck(joinedCron(value), field);
}

/** Joins a list of expressions. An empty one stays, because it must not turn a schedule into a job that runs at once. */
export function joinedCron(value: unknown): unknown {
  return Array.isArray(value) && value.every((each) => typeof each === 'string') ? value.join('; ') || value : value;
}
