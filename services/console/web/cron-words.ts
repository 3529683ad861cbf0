import cronstrue from 'cronstrue';
import 'cronstrue/locales/zh_CN.js';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import {
  type CronDialect,
  type DefiniteDialect,
  dialectOf,
  splitFields,
} from '../../../shared/schedule/cron-dialect.ts';
import type { Refuse } from '../../../shared/schedule/cron-fields.ts';
import { dayNames, type FieldSpec, parseField } from '../../../shared/schedule/field-parser.ts';
import { isNever, isReboot } from '../../../shared/schedule/never.ts';
import { quartzGrammar, quartzSpecs } from '../../../shared/schedule/quartz-cron.ts';
import { unixGrammar, unixSpecs } from '../../../shared/schedule/unix-cron.ts';
import { t } from './texts/texts.ts';
import { splitExpressions } from '../../../shared/schedule/lists/cron-list.ts';

const macros = { '@hourly': '0 * * * *', '@daily': '0 0 * * *', '@midnight': '0 0 * * *' } as Record<string, string>;
const refuse: Refuse = (part) => new LtsError('CRON_INVALID', part);

/** Parses a UNIX list or range of weekdays (0 is Sunday). Returns undefined for anything else. */
function weekdaysOf(field: string): number[] | undefined {
  const days: number[] = [];
  for (const part of field.toUpperCase().split(',')) {
    const [from, to, rest] = part
      .split('-')
      .map((name) => (/^[0-7]$/.test(name) ? Number(name) % 7 : (dayNames as readonly string[]).indexOf(name)));
    // A range that ends on its first day is the whole week, or a mistake.
    if (from === undefined || from < 0 || to === -1 || to === from || rest !== undefined) return undefined;
    for (let day = from; ; day = (day + 1) % 7) {
      days.push(day);
      if (day === (to ?? from)) break;
    }
  }
  return days;
}

/**
 * Describes a cron expression in words. Returns undefined if it cannot be read.
 *
 * @param spread the text that decides what H means. Without it, an expression with H has no words
 */
export function cronInWords(expression: string, dialect: CronDialect = 'AUTO', spread?: string): string | undefined {
  if (isNever(expression)) return t.fires.never;
  if (isReboot(expression)) return t.fires.reboot;
  if (expression.includes(';')) {
    const words = splitExpressions(expression).map((each) => cronInWords(each, dialect, spread));
    return words.includes(undefined) ? undefined : words.join('; ');
  }
  const text = macros[expression.trim().toLowerCase()] ?? expression.trim();
  try {
    if (text.startsWith('@')) return anyInWords([text.toLowerCase()], false, false);
    const given = splitFields(text);
    const read = dialectOf(given, dialect, refuse);
    const fields = withListedValues(given, read, spread);
    const [day = '', , weekday = ''] = given.slice(given.length === 5 ? 2 : 3);
    // In UNIX, one day field that begins with a star makes both of them count.
    const needsBothDays = read === 'UNIX' && (day.startsWith('*') || weekday.startsWith('*'));
    return (
      (fields.length === 5 ? commonInWords(fields) : undefined) ?? anyInWords(fields, read === 'QUARTZ', needsBothDays)
    );
  } catch {
    return undefined;
  }
}

/** Replaces each field that cronstrue cannot read, or would describe falsely, with its values. */
function withListedValues(fields: readonly string[], dialect: DefiniteDialect, spread: string | undefined): string[] {
  const isQuartz = dialect === 'QUARTZ';
  const specs: FieldSpec[] = Object.values(isQuartz ? quartzSpecs : { second: quartzSpecs.second, ...unixSpecs });
  const grammar = isQuartz ? quartzGrammar : { ...unixGrammar, openSteps: dialect === 'NODE' };
  return fields.map((field, index) => {
    const spec = specs[fields.length === 5 ? index + 1 : index];
    if (spec === undefined) return field;
    const isSpread = /(^|,)H/.test(field);
    if (isSpread && spread === undefined) throw refuse(field, '');
    // In NODE this is a restriction, so that the weekday adds nothing to it. cronstrue would take it for a star.
    if (dialect === 'NODE' && spec === unixSpecs.day && /^[*1]\/1$/.test(field)) return '1-31';
    if (!isSpread && !hasMisleadingStep(field, spec)) return field;
    const { values } = parseField({ spec, grammar, spread: spread ?? '', refuse }, field);
    const distinct = spec === unixSpecs.weekday ? new Set([...values].map((day) => day % 7)) : values;
    return [...distinct].toSorted((a, b) => a - b).join();
  });
}

/** Whether "every N" would be false or unclear. A step begins anew in each hour, day, week, month or year. */
function hasMisleadingStep(field: string, { name, min, max }: FieldSpec): boolean {
  if (name === unixSpecs.weekday.name) return field.includes('/');
  if (name === quartzSpecs.year.name) return false;
  return field.split(',').some((item) => {
    const step = Number(/^[^-]*\/(\d+)$/.exec(item)?.[1] ?? 1);
    // The list of every second day would be too long to read.
    return name === unixSpecs.day.name ? step > 2 : (max - min + 1) % step !== 0;
  });
}

function anyInWords(fields: readonly string[], isQuartz: boolean, needsBothDays: boolean): string {
  const words = cronstrue.toString(fields.join(' '), {
    locale: t.fires.locale,
    use24HourTimeFormat: true,
    dayOfWeekStartIndexZero: !isQuartz,
    logicalAndDayFields: needsBothDays,
  });
  return words.charAt(0).toLowerCase() + words.slice(1);
}

/** Describes the most common expressions of five fields, more briefly than cronstrue. Undefined for all others. */
function commonInWords([minute = '', hour = '', day = '', month = '', weekday = '']: readonly string[]):
  | string
  | undefined {
  if (month !== '*') return undefined;
  const isAnyDay = day === '*' && weekday === '*';
  const step = /^\*\/(\d+)$/.exec(minute)?.[1];
  if (isAnyDay && hour === '*' && minute === '*') return t.fires.everyMinute;
  if (isAnyDay && hour === '*' && step !== undefined && 60 % Number(step) === 0)
    return t.fires.everyMinutes(Number(step));
  if (!/^[0-5]?\d$/.test(minute)) return undefined;
  if (isAnyDay && hour === '*') return t.fires.hourly(minute.padStart(2, '0'));
  if (!/^([01]?\d|2[0-3])(,([01]?\d|2[0-3]))*$/.test(hour)) return undefined;
  const times = hour.split(',').map((each) => `${each.padStart(2, '0')}:${minute.padStart(2, '0')}`);
  if (isAnyDay) return t.fires.daily(t.and(times));
  const weekdays = day === '*' ? weekdaysOf(weekday) : undefined;
  if (weekdays !== undefined) return t.fires.weekly(weekdays, t.and(times));
  return weekday === '*' && /^([1-9]|[12]\d|3[01])$/.test(day) ? t.fires.monthly(Number(day), t.and(times)) : undefined;
}
