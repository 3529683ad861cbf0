import type * as cronParser from 'cron-parser';
import { loadCronParser } from '../on-demand.cjs';
import { type CronFields, daysAsBits, type DayTable, dayTable, type Refuse, weekdaysAsBits } from './cron-fields.ts';
import { type FieldParser, type FieldSpec, parseField, parseStep } from './field-parser.ts';
import { NumberSet } from './number-set.ts';
import { unixGrammar, unixSpecs } from './unix-cron.ts';

const specs: readonly FieldSpec[] = [
  { name: 'second', min: 0, max: 59 },
  unixSpecs.minute,
  unixSpecs.hour,
  unixSpecs.day,
  unixSpecs.month,
  unixSpecs.weekday,
];

/** Parses five fields, or six with the seconds first, by the package cron-parser. */
export function parseNodeCron(given: readonly string[], spread: string, refuse: Refuse): CronFields {
  const texts = given.length === 5 ? ['0', ...given] : given;
  const prepared = specs.map((spec, i) => prepare({ spec, grammar: unixGrammar, spread, refuse }, texts[i] ?? ''));
  const fields = readFields(prepared.join(' '), refuse);
  // cron-parser reads LW, but the table of days below would leave that day out.
  if (fields.dayOfMonth.hasLastWeekdayChar) throw refuse('', 'not valid in dialect NODE (it has no LW)');
  const { second, minute, hour, month } = fields;
  return {
    seconds: NumberSet.of(second.values),
    minutes: NumberSet.of(minute.values),
    hours: NumberSet.of(hour.values),
    months: NumberSet.of(month.values),
    years: undefined,
    nearest: undefined,
    days: daysOf(fields),
    interval: /[*?/]/.test(`${texts[1]}${texts[2]}`) || minute.values.length === 60 || hour.values.length === 24,
  };
}

/** Refuses a step that is larger than its field, and replaces H by its values, which are the same in all dialects. */
function prepare(parser: FieldParser, text: string): string {
  if (/(^|,)H/.test(text)) return [...parseField(parser, text).values].join(',');
  for (const item of text.split(',')) {
    const step = /^[^-]*\/(\d+)$/.exec(item)?.[1];
    if (step !== undefined) parseStep(parser, item, Number(step), true);
  }
  // Spring reads SAT-SUN, and so does UNIX. cron-parser needs the 7.
  return parser.spec === unixSpecs.weekday ? text.replaceAll(/(?<!SUN|0)-(SUN|0)\b/g, '-7') : text;
}

/** Loads cron-parser on first use, because most programs never need it. */
function readFields(expression: string, refuse: Refuse): cronParser.CronFieldCollection {
  const { CronExpressionParser } = loadCronParser();
  try {
    return CronExpressionParser.parse(expression, { tz: 'UTC', currentDate: 0 }).fields;
  } catch (error) {
    throw refuse('', `not valid in dialect NODE (${(error as Error).message})`);
  }
}

/** If both day fields are restricted, one of them has to match. Only a lone * or ? is no restriction. */
function daysOf({ dayOfMonth, dayOfWeek }: cronParser.CronFieldCollection): DayTable {
  const dates = daysAsBits(dayOfMonth.values.filter((value) => typeof value === 'number'));
  const weekdays = dayOfWeek.values.filter((value) => typeof value === 'number').map((value) => value % 7);
  // With L in a list, cron-parser's last week has all weekdays of the list, which match anyway.
  const lastWeekdays = dayOfWeek.hasLastChar ? dayOfWeek.values.map((value) => Number(String(value)[0]) % 7) : [];
  const week = dayOfWeek.nthDay === 0 ? -1 : 127 << ((dayOfWeek.nthDay - 1) * 7);
  return dayTable((month) => {
    const byDate = dates | (dayOfMonth.hasLastChar ? daysAsBits([month.length]) : 0);
    const byWeekday =
      (weekdaysAsBits(weekdays, month) & week) | (weekdaysAsBits(lastWeekdays, month) & (-1 << (month.length - 7)));
    if (dayOfWeek.isWildcard) return byDate;
    return dayOfMonth.isWildcard ? byWeekday : byDate | byWeekday;
  });
}
