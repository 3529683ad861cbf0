import { dayMs, monthLength } from '../../../../shared/schedule/civil-date.ts';
import { zoneOf } from '../../../../shared/schedule/zone.ts';
import { type Entry, LeftOut, lookUp, timeOf } from './entry.ts';
import type { Row, TableSpec } from './tables/tables.ts';

export const triggerKey = ['sched_name', 'trigger_group', 'trigger_name'];

const cronTable: TableSpec = {
  name: 'cron_triggers',
  required: [...triggerKey, 'cron_expression'],
  optional: ['time_zone_id'],
};
const simpleTable: TableSpec = {
  name: 'simple_triggers',
  required: [...triggerKey, 'repeat_count', 'repeat_interval', 'times_triggered'],
  optional: [],
};
const propertiesTable: TableSpec = {
  name: 'simprop_triggers',
  required: [...triggerKey, 'str_prop_1', 'str_prop_2', 'str_prop_3', 'int_prop_1', 'int_prop_2', 'long_prop_1'],
  optional: ['bool_prop_2'],
};
/** The tables that have the times of triggers. */
export const detailTables = [cronTable, simpleTable, propertiesTable];

interface TriggerKind {
  table: TableSpec;
  /** Sets the times and the misfire policy. Throws LeftOut. */
  map: (entry: Entry, trigger: Row, detail: Row) => void;
}

/** The kinds of triggers by their `trigger_type`. */
export const triggerKinds: ReadonlyMap<string, TriggerKind> = new Map([
  ['CRON', { table: cronTable, map: mapCron }],
  ['SIMPLE', { table: simpleTable, map: mapSimple }],
  ['DAILY_I', { table: propertiesTable, map: mapDailyInterval }],
  ['CAL_INT', { table: propertiesTable, map: mapCalendarInterval }],
]);

const unitsMs: Readonly<Record<string, number>> = { MILLISECOND: 1, SECOND: 1_000, MINUTE: 60_000, HOUR: 3_600_000 };
/** Values of `misfire_instr`. Those from 2 on differ between simple triggers and all others. */
const misfire = { fireAll: -1, smart: 0, doNothing: 2, simpleNextWithRemaining: 4, simpleNextWithExisting: 5 };

function mapCron(entry: Entry, trigger: Row, detail: Row): void {
  entry.cron(detail.text('cron_expression'), detail.word('time_zone_id'));
  entry.set({ end_time: timeOf(trigger.number('end_time')) });
  mapMisfire(entry, trigger, [misfire.doNothing]);
}

function mapSimple(entry: Entry, trigger: Row, detail: Row): void {
  const repeats = detail.number('repeat_count');
  const next = timeOf(entry.storedNext);
  if (repeats === 0) {
    // With the end, the file cannot make it run again after its time.
    entry.set({ repeat_interval: dayMs, repeat_count: 1, trigger_time: next, end_time: next });
    entry.note('it fires once; remove it from the file afterwards');
  } else
    entry.set({
      repeat_interval: detail.number('repeat_interval'),
      repeat_count: countLeft(repeats, detail.number('times_triggered')),
      trigger_time: next,
      end_time: exclusiveEnd(trigger),
    });
  const skipping = [misfire.simpleNextWithRemaining, misfire.simpleNextWithExisting];
  mapMisfire(entry, trigger, repeats < 0 ? [misfire.smart, ...skipping] : skipping);
}

function mapDailyInterval(entry: Entry, trigger: Row, detail: Row): void {
  const clock = detail.word('str_prop_3').split(',');
  const [from, to] = [clock.slice(0, 3), clock.slice(3, 6)].map((parts) =>
    parts[0] ? parts.map((part) => part.padStart(2, '0')).join(':') : undefined,
  );
  // Java counts from Sunday.
  const days = (detail.word('str_prop_2').match(/\d/g) ?? []).map((day) => Number(day) - 1 || 7);
  const weekdays = days.length % 7 === 0 ? {} : { weekdays: days.toSorted((a, b) => a - b) };
  entry.set({
    repeat_interval: detail.number('int_prop_1') * (lookUp(unitsMs, detail.word('str_prop_1')) ?? 0),
    repeat_count: countLeft(detail.number('long_prop_1', -1), detail.number('int_prop_2')),
    daily_window: { from: from ?? '00:00:00', to: to ?? '23:59:59', ...weekdays },
    time_zone: entry.zone(),
    end_time: timeOf(trigger.number('end_time')),
  });
  mapMisfire(entry, trigger, [misfire.doNothing]);
}

function mapCalendarInterval(entry: Entry, trigger: Row, detail: Row): void {
  const [unit, step] = [detail.word('str_prop_1'), detail.number('int_prop_1')];
  const unitMs = lookUp(unitsMs, unit);
  if (unitMs !== undefined)
    entry.set({ repeat_interval: step * unitMs, repeat_count: -1, trigger_time: timeOf(entry.storedNext) });
  else {
    const zone = entry.zone(detail.word('str_prop_2'));
    entry.storedNext -= entry.storedNext % 1_000;
    const local = new Date(entry.storedNext + zoneOf(zone).at(entry.storedNext).offset);
    const days = cronDays(unit, step, local);
    if (days === undefined) throw new LeftOut(`no cron expression fires every ${step} ${unit} from its day`);
    entry.set({
      cron_expression: `${local.getUTCSeconds()} ${local.getUTCMinutes()} ${local.getUTCHours()} ${days}`,
      cron_dialect: 'QUARTZ',
      time_zone: zone,
      dst_gap: detail.flag('bool_prop_2') ? 'SKIP' : undefined,
      // Java keeps the offset when it adds days, and takes standard time when it adds months.
      dst_overlap: unit === 'MONTH' || unit === 'YEAR' ? 'SECOND' : undefined,
    });
    entry.note(`its interval of ${step} ${unit} becomes a cron expression`);
  }
  entry.set({ end_time: exclusiveEnd(trigger) });
  mapMisfire(entry, trigger, [misfire.doNothing]);
}

/** Returns the fields for day, month and weekday that repeat a local date at this interval, if there are any. */
function cronDays(unit: string, step: number, local: Date): string | undefined {
  const days = step * (lookUp({ DAY: 1, WEEK: 7 }, unit) ?? 0);
  if (days === 1) return '* * ?';
  if (days === 7) return `? * ${local.getUTCDay() + 1}`;
  const months = step * (lookUp({ MONTH: 1, YEAR: 12 }, unit) ?? 0);
  if (months <= 0 || 12 % months !== 0) return undefined;
  const chosen = Array.from({ length: 12 / months }, (_, n) => (local.getUTCMonth() % months) + n * months + 1);
  // After a month that lacks the day, Quartz stays at the earlier day.
  if (chosen.some((month) => monthLength(2001, month) < local.getUTCDate())) return undefined;
  return `${local.getUTCDate()} ${months === 1 ? '*' : chosen.join(',')} ?`;
}

/** Quartz counts the repeats after the first fire. */
function countLeft(repeats: number, fired: number): number {
  if (repeats < 0) return -1;
  if (repeats < fired) throw new LeftOut('it has ended');
  return repeats + 1 - fired;
}

function exclusiveEnd(trigger: Row): string | undefined {
  return timeOf(trigger.number('end_time') - 1);
}

function mapMisfire(entry: Entry, trigger: Row, skipping: readonly number[]): void {
  const instruction = trigger.number('misfire_instr');
  if (instruction === misfire.fireAll) entry.set({ misfire_policy: { action: 'FIRE_ALL', newest: 1_000 } });
  else if (skipping.includes(instruction)) entry.set({ misfire_policy: { action: 'SKIP' } });
}
