import { t } from './texts/texts.js';

const macros = { '@hourly': '0 * * * *', '@daily': '0 0 * * *', '@midnight': '0 0 * * *' } as Record<string, string>;
const dayNames = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];

/** Parses a UNIX list or range of weekdays (0 is Sunday). Returns undefined for anything else. */
function weekdaysOf(field: string): number[] | undefined {
  const days: number[] = [];
  for (const part of field.toUpperCase().split(',')) {
    const [from, to, rest] = part
      .split('-')
      .map((name) => (/^[0-7]$/.test(name) ? Number(name) % 7 : dayNames.indexOf(name)));
    // A range that ends on its first day is the whole week, or a mistake.
    if (from === undefined || from < 0 || to === -1 || to === from || rest !== undefined) return undefined;
    for (let day = from; ; day = (day + 1) % 7) {
      days.push(day);
      if (day === (to ?? from)) break;
    }
  }
  return days;
}

/** Describes a common UNIX cron expression in words. Returns undefined for all others. */
export function cronInWords(expression: string): string | undefined {
  const fields = (macros[expression.trim()] ?? expression).trim().split(/\s+/);
  const [minute = '', hour = '', day = '', month = '', weekday = ''] = fields;
  if (fields.length !== 5 || month !== '*') return undefined;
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
