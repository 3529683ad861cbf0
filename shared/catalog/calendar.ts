import { parseRule } from '../calendar/calendar-rule.ts';
import type { Calendar, Calendar__Output } from '../grpc/generated/lts/v1/Calendar.ts';
import { type FieldCheck, flag, listOf, matching, message, refuse, text } from '../job/field-checks.ts';
import { parseDate } from '../schedule/civil-date.ts';
import { entryNameCheck, orEmpty } from './field-checks.ts';
import type { CatalogKind } from './kind.ts';

/** Limits of a calendar together with its bases. They bound the time that a search takes for each day. */
const limits: readonly [what: string, max: number, countIn: (calendar: Calendar) => number][] = [
  ['bases', 20, ({ bases = [] }) => bases.length],
  ['rules', 5_000, ({ rules = [] }) => rules.length],
  ['rules with cron', 20, ({ rules = [] }) => rules.filter(({ cron }) => cron).length],
  ['rules with hours', 1_000, ({ rules = [] }) => rules.filter(({ hours }) => hours).length],
  ['entries of days', 20_000, ({ rules = [] }) => rules.reduce((sum, { days = [] }) => sum + days.length, 0)],
];

const dateCheck: FieldCheck = (value, field) =>
  typeof value === 'string' && parseDate(value) !== undefined
    ? value
    : refuse(field, value, 'give a date such as 2026-12-31');

const dayList = listOf(text(32), 5_000);

const ruleCheck = message({
  // A single text stands for a list of one.
  days: (value, field) => dayList(typeof value === 'string' ? [value] : value, field),
  hours: text(32),
  cron: text(256),
  open: flag,
  note: matching(/^[^\p{Cc}\p{Zl}\p{Zp}]{1,200}$/u, 'give one line of at most 200 characters', true),
});

/** Throws INVALID_ARGUMENT if calendars exceed a limit together. `subject` names them. */
export function checkCalendarLimits(calendars: readonly Calendar[], subject: string): void {
  for (const [what, max, countIn] of limits) {
    const count = calendars.reduce((sum, each) => sum + countIn(each), 0);
    if (count > max) refuse(`the number of ${what} in ${subject}`, count, `at most ${max} are possible`);
  }
}

function check(value: Calendar__Output): void {
  checkCalendarLimits([value], 'the calendar');
  value.rules.forEach((rule, i) => parseRule(rule, `rules[${i}]`));
}

export const calendar: CatalogKind<Calendar__Output> = {
  list: 'calendars',
  plural: 'calendars',
  maxEntries: 1_000,
  read: ['submit', 'read'],
  write: ['operate'],
  isShared: true,
  fields: {
    bases: listOf(entryNameCheck, 10),
    valid_until: orEmpty(dateCheck),
    rules: listOf(ruleCheck, 5_000),
    local: flag,
  },
  check,
  refersTo: { bases: 'calendar' },
};
