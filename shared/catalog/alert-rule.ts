import type { AlertRule__Output } from '../grpc/generated/lts/v1/AlertRule.ts';
import { listOf, milliseconds, refuse, shortText, text, whole } from '../job/field-checks.ts';
import { taskIdCheck } from '../job/job-names.ts';
import { problemKind, problemKinds } from '../problems/problem-kinds.ts';
import { cron } from '../schedule/cron.ts';
import type { Timetable } from '../schedule/timetable.ts';
import { entryNameCheck, groupPatternCheck, orEmpty, word } from './field-checks.ts';
import type { CatalogKind } from './kind.ts';

/** The kinds that can cause a notice. */
export const alarmingKinds = Object.keys(problemKinds).filter((kind) => problemKind(kind).alarmAfterMs !== undefined);

/** Returns the deadlines of a rule with `by`. Throws CRON_INVALID. */
export function deadlinesOf({ by, time_zone: zone }: AlertRule__Output): Timetable {
  return cron({ expression: by, dialect: 'AUTO', zone, gap: 'DEFAULT', overlap: 'DEFAULT', spread: '' });
}

/** Refuses fields that would have no effect, since their author expects one. */
function check(rule: AlertRule__Output): void {
  const { on, node_groups: groups, after, by } = rule;
  const has = (...kinds: string[]): boolean => kinds.some((kind) => on.includes(kind));
  if (after > 0 && after < 1_000)
    refuse('after', after, 'that is in milliseconds; give at least a second, such as 10m');
  if (after === 0 && has('STARTS_LATE', 'RUNS_LONG'))
    refuse('after', after, 'STARTS_LATE and RUNS_LONG need it, such as 10m');
  if (after > 0 && !has('STARTS_LATE', 'RUNS_LONG', 'NOT_SUCCEEDED'))
    refuse('after', after, 'it needs STARTS_LATE, RUNS_LONG or NOT_SUCCEEDED in on');
  if (rule.min_count > 1 && !has('FAILED', 'TIMED_OUT'))
    refuse('min_count', rule.min_count, 'it needs FAILED or TIMED_OUT in on');
  if (rule.severity !== '' && !on.some((kind) => problemKind(kind).byRule))
    refuse('severity', rule.severity, 'built-in kinds have their own');
  if (rule.time_zone !== '' && by === '') refuse('time_zone', rule.time_zone, 'it needs by');
  if (rule.calendar !== '' && (by === '' || rule.time_zone === ''))
    refuse('calendar', rule.calendar, 'it needs by and time_zone');
  if (!has('NOT_SUCCEEDED')) {
    if (by !== '') refuse('by', by, 'it needs NOT_SUCCEEDED in on');
    return;
  }
  if (after === 0 && by === '') refuse('by', by, 'NOT_SUCCEEDED needs it, such as "0 6 * * *", or after, such as 25h');
  if (groups.length === 0 || groups.some((group) => group.endsWith('*')))
    refuse('node_groups', groups.join(), 'NOT_SUCCEEDED needs groups by their full names');
  if (by !== '') deadlinesOf(rule);
}

export const alertRule: CatalogKind<AlertRule__Output> = {
  list: 'alerts',
  plural: 'alert rules',
  maxEntries: 5_000,
  read: ['read'],
  write: ['operate'],
  groupField: 'node_groups',
  fields: {
    on: listOf(word(alarmingKinds), 100),
    node_groups: listOf(groupPatternCheck, 100),
    type: shortText,
    task_id: orEmpty(taskIdCheck),
    after: milliseconds,
    min_count: whole(0, 1_000_000_000, ''),
    by: text(256),
    time_zone: text(64),
    calendar: orEmpty(entryNameCheck),
    severity: orEmpty(word(['critical', 'warning'])),
    to: listOf(entryNameCheck, 20),
  },
  check,
  asText: { after: 'duration' },
  refersTo: { to: 'channel', calendar: 'calendar' },
  checkReferred: (name, { format }) => {
    if (format === 'heartbeat') refuse('to', name, 'that channel is a heartbeat, which gets no notices');
  },
};
