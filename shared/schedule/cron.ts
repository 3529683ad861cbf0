import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';
import { bothReadings, type CronDialect, dialectOf, splitFields } from './cron-dialect.ts';
import type { Refuse, Shift } from './cron-fields.ts';
import { CronTimetable, type GapPolicy, type OverlapPolicy } from './cron-timetable.ts';
import { grid } from './grid.ts';
import { hasNoTimes, neverAt } from './never.ts';
import { parseNodeCron } from './node-cron.ts';
import { otherReadings } from './other-dialects.ts';
import { parseQuartzCron } from './quartz-cron.ts';
import { spreadBelow } from './spread.ts';
import type { Timetable } from './timetable.ts';
import { parseUnixCron } from './unix-cron.ts';
import { zoneOf } from './zone.ts';
import { CronList, splitExpressions } from './lists/cron-list.ts';

const unitMs = { S: 1_000, M: 60_000, H: 3_600_000, D: 86_400_000 } as const;

/** Maximum interval of @every: a hundred years. */
const maxIntervalMs = 36_525 * unitMs.D;

/**
 * Parses `@every 90s` or `@every 1h30m`. These intervals are in real time, whatever clocks do. The fires lie on a grid
 * that begins at 1970 plus a part of the interval, in whole seconds, which follows from the spread text. So a restart
 * changes nothing.
 */
function parseEvery(text: string, spread: string, refuse: Refuse): Timetable {
  const duration = /^@EVERY[ \t]+((?:\d+[SMHD])+)$/.exec(text)?.[1];
  if (duration === undefined)
    throw refuse(text, 'write @every with days, hours, minutes and seconds, such as @every 90s or @every 1h30m');
  const parts = [...duration.matchAll(/(\d+)([SMHD])/g)];
  const interval = parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitMs[unit as keyof typeof unitMs], 0);
  if (interval < 1_000 || interval > maxIntervalMs) throw refuse(duration, 'an interval is 1s to 36525d');
  return grid(spreadBelow(interval / 1_000, spread, '@every') * 1_000, interval);
}

// Cron expressions. See unix-cron.ts, quartz-cron.ts and node-cron.ts for the dialects, field-parser.ts for their common
// parts and H, `parseEvery` for @every, and cron-timetable.ts for zones with their skipped and repeated times.
//
// LTS has its own parser because no library returns Quartz's times. cron-parser, the best maintained one, accepts many
// Quartz expressions and silently returns other days: "0 0 12 ? * 2" is Monday in Quartz and Tuesday there, and 6#3 and
// 6L are the third and last Saturday instead of Friday. It does not know years, W, L-3 or ranges over the end, and it
// loses fires in half-hour zones. So it reads only the fields of the dialect NODE, which it defines.

export type { GapPolicy, OverlapPolicy } from './cron-timetable.ts';
export type { CronDialect } from './cron-dialect.ts';

const parsers = { UNIX: parseUnixCron, QUARTZ: parseQuartzCron, NODE: parseNodeCron } as const;

/** A cron schedule as the user wrote it. */
export interface CronSpec {
  /** The expression, at most 256 characters. */
  expression: string;
  dialect: CronDialect;
  /** A name of the IANA list. '' means UTC. */
  zone: string;
  gap: GapPolicy;
  overlap: OverlapPolicy;
  /** Text by which H and the start of @every are spread. It must be stable, such as group/task. '' spreads nothing. */
  spread: string;
  /** Adds the days to which a calendar may move a time. */
  shift?: Shift | undefined;
}

const maxExpressionLength = 256;
const maxExpressions = 10;

const macros: Readonly<Record<string, string>> = {
  '@YEARLY': '0 0 1 1 *',
  '@ANNUALLY': '0 0 1 1 *',
  '@MONTHLY': '0 0 1 * *',
  '@WEEKLY': '0 0 * * 0',
  '@DAILY': '0 0 * * *',
  '@MIDNIGHT': '0 0 * * *',
  '@HOURLY': '0 * * * *',
};

/**
 * Returns the fires of a cron expression, from 1970 to 2099. Throws CRON_INVALID, and INVALID_ARGUMENT for an unknown
 * zone.
 */
export function cron(spec: CronSpec): Timetable {
  if (spec.expression.includes(';') && spec.expression.length <= maxExpressionLength) return readList(spec);
  try {
    return read(spec);
  } catch (error) {
    if (!(error instanceof LtsError) || error.reason !== 'CRON_INVALID') throw error;
    const advice = adviceFor(spec);
    throw advice === undefined ? error : refusalOf(spec.expression)('', advice);
  }
}

function readList(spec: CronSpec): CronList {
  const [expressions, refuse] = [splitExpressions(spec.expression), refusalOf(spec.expression)];
  if (expressions.length > maxExpressions) throw refuse('', `at most ${maxExpressions} expressions are possible`);
  if (expressions.includes('')) throw refuse('', 'a semicolon stands only between two expressions');
  const members = expressions.map((expression) => {
    const member = cron({ ...spec, expression });
    if (!(member instanceof CronTimetable)) throw refuse(expression, 'it cannot be one of several expressions');
    if (member.next(0) === undefined) throw refuse(expression, 'it never fires');
    return member;
  });
  return new CronList(members);
}

function refusalOf(expression: string): Refuse {
  return (part, remedy) =>
    new LtsError(
      'CRON_INVALID',
      `cron expression ${quoted(expression)}${part === '' ? '' : `, at ${quoted(asWritten(expression, part))}`}: ${remedy}`,
      { field: 'cron_expression' },
    );
}

function read({ expression, dialect, zone, gap, overlap, spread, shift }: CronSpec): Timetable {
  const refuse = refusalOf(expression);
  if (expression.length > maxExpressionLength)
    throw refuse('', `has ${expression.length} characters, at most ${maxExpressionLength} are possible`);
  const invalidCharacter = /[^ \t\x21-\x7e]/u.exec(expression)?.[0];
  if (invalidCharacter !== undefined)
    throw refuse(invalidCharacter, 'only letters, digits, signs, spaces and tabs are possible, on one line');
  const text = expression.trim().toUpperCase();
  if (text === '') throw refuse('', 'is empty; write something like "0 12 * * *" (UNIX, every day at 12:00)');
  const inZone = zoneOf(zone);
  if (hasNoTimes(text)) return { next: (from) => (from <= neverAt ? neverAt : undefined) };
  if (text.startsWith('@EVERY')) return parseEvery(text, spread, refuse);
  const fields = fieldsOf(text, refuse);
  const parse = parsers[text.startsWith('@') ? 'UNIX' : dialectOf(fields, dialect, refuse)];
  return new CronTimetable({ ...parse(fields, spread, refuse), shift }, inZone, gap, overlap);
}

/** Suggests a corrected expression, if there is one. Each suggestion has been parsed. */
function adviceFor(spec: CronSpec): string | undefined {
  if (spec.expression.length > maxExpressionLength) return undefined;
  const isValid = (expression: string, dialect: CronDialect, zone = spec.zone): boolean => {
    try {
      return read({ ...spec, expression, dialect, zone }) !== undefined;
    } catch {
      return false;
    }
  };
  const fields = splitFields(spec.expression);
  if (spec.dialect === 'AUTO' && fields.length === 6 && !fields.includes('?')) {
    const readings = bothReadings(fields, isValid);
    if (readings !== undefined) return readings;
  }
  const reading = otherReadings(spec.expression, spec.dialect).find(({ expression, dialect = 'AUTO', zone }) =>
    isValid(expression, dialect, zone),
  );
  if (reading === undefined) return undefined;
  const { because, expression, zone } = reading;
  return `${because}: write "${expression}"${zone === undefined ? '' : ` with the time zone ${zone}`}`;
}

/** Returns a part of the expression in its original case, because it is parsed in upper case. */
function asWritten(expression: string, part: string): string {
  const at = expression.toUpperCase().indexOf(part);
  return at === -1 || expression.includes(part) ? part : expression.slice(at, at + part.length);
}

function fieldsOf(text: string, refuse: Refuse): string[] {
  if (!text.startsWith('@')) return splitFields(text);
  const expression = Object.hasOwn(macros, text) ? macros[text] : undefined;
  if (expression === undefined)
    throw refuse(text, `there are ${Object.keys(macros).join(', ').toLowerCase()}, @never, @reboot, and @every 90s`);
  return expression.split(' ');
}
