import type { Refuse } from './cron-fields.ts';
import { dayNames } from './field-parser.ts';

export const cronDialects = ['AUTO', 'UNIX', 'QUARTZ', 'NODE'] as const;

/** The dialect of an expression. AUTO chooses only if there is no doubt. */
export type CronDialect = (typeof cronDialects)[number];
export type DefiniteDialect = Exclude<CronDialect, 'AUTO'>;

const layouts: Readonly<Record<DefiniteDialect, { counts: readonly number[]; fields: string }>> = {
  UNIX: { counts: [5], fields: 'minute, hour, day of month, month, day of week' },
  QUARTZ: { counts: [6, 7], fields: 'second, minute, hour, day of month, month, day of week, year' },
  NODE: { counts: [5, 6], fields: 'optionally second, then minute, hour, day of month, month, day of week' },
};

/** A number in the weekday field that names a day, not a step or the week after #. */
const weekdayNumber = /(?<![/#]\d*)\d/g;

/** Splits an expression into its fields, in upper case. */
export function splitFields(expression: string): string[] {
  return expression
    .trim()
    .toUpperCase()
    .split(/[ \t]+/);
}

/** Returns the dialect that AUTO chooses, or undefined if there is doubt or none fits. */
function detectedDialect(fields: readonly string[]): DefiniteDialect | undefined {
  if (fields.length === 5) return /[L#]/.test(fields.join(' ').replaceAll('JUL', '')) ? 'NODE' : 'UNIX';
  if (fields.length === 7 || (fields.length === 6 && fields.includes('?'))) return 'QUARTZ';
  return fields.length === 6 && fields[5]?.search(weekdayNumber) === -1 ? 'NODE' : undefined;
}

/** Returns the dialect in which fields are read. Throws the refusal if their number does not fit. */
export function dialectOf(fields: readonly string[], dialect: CronDialect, refuse: Refuse): DefiniteDialect {
  const count = fields.length;
  if (dialect === 'AUTO') {
    const detected = detectedDialect(fields);
    if (detected !== undefined) return detected;
    throw count === 6
      ? refuse('', 'with 6 fields and a weekday as a number, give the dialect NODE, or a ? for the day (QUARTZ)')
      : refuse('', `an expression has 5 fields (UNIX), or 6 or 7 with seconds (NODE, QUARTZ), not ${count}`);
  }
  const { counts, fields: names } = layouts[dialect];
  if (counts.includes(count)) return dialect;
  const others = Object.entries(layouts).flatMap(([name, layout]) => (layout.counts.includes(count) ? [name] : []));
  const hint = `; ${count === 5 ? 'without' : 'with'} seconds it is dialect ${others.join(' or ')}`;
  throw refuse(
    '',
    `${dialect} has ${counts.join(' or ')} fields (${names}), not ${count}${others.length > 0 ? hint : ''}`,
  );
}

/**
 * Explains six fields without ? that AUTO has refused: their weekday is a number, which NODE and QUARTZ read
 * differently, or they have a form that only QUARTZ knows. Returns undefined if neither reading is valid.
 */
export function bothReadings(
  fields: readonly string[],
  isValid: (expression: string, dialect: CronDialect) => boolean,
): string | undefined {
  const [second, minute, hour, day = '', month, weekday = ''] = fields;
  const number = weekday.match(weekdayNumber)?.[0];
  const dayFrom = (sunday: number): string =>
    number === undefined ? '' : `, day ${number} is ${dayNames[(Number(number) + 7 - sunday) % 7]}`;
  const quartz = [second, minute, hour, ...(weekday === '*' ? [day, month, '?'] : ['?', month, weekday])].join(' ');
  const lost = weekday === '*' || day === '*' ? '' : ', and which takes only one of the two day fields';
  const names = weekday
    .replace('0-7', '0-6')
    .replaceAll(weekdayNumber, (digit) => dayNames[Number(digit) % 7] ?? digit);
  const named = [second, minute, hour, day, month, names].join(' ');
  const readings = [
    isValid(quartz, 'QUARTZ') && `write "${quartz}" (dialect QUARTZ${dayFrom(1)}${lost})`,
    isValid(fields.join(' '), 'NODE') &&
      `${isValid(named, 'NODE') ? `write "${named}" or ` : ''}give the dialect NODE (Node.js and Spring, with the weekdays of UNIX${dayFrom(0)})`,
  ].filter((reading) => reading !== false);
  if (readings.length === 0) return undefined;
  return `6 fields without ? ${readings.length === 1 ? 'need a dialect here' : 'can be read in two ways'}: ${readings.join(', or ')}`;
}
