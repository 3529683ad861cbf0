import type { Rights } from '../../../../../shared/access/rights.ts';
import { midnightWarnings } from '../../../../../shared/calendar/calendar-rule.ts';
import {
  type FindCalendar,
  type OpenTimes,
  resolveCalendar,
  storedCalendarName,
} from '../../../../../shared/calendar/open-times.ts';
import { checkCalendarLimits } from '../../../../../shared/catalog/calendar.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Calendar } from '../../../../../shared/grpc/generated/lts/v1/Calendar.ts';
import { namespaceOf, withoutNamespace } from '../../../../../shared/namespace/names.ts';
import { planFromText, type SchedulePlan } from '../../../../../shared/schedule/schedule-plan.ts';
import { isSpread, spreadOf } from '../../../../../shared/schedule/spread.ts';
import { counted } from '../../../../../shared/text/counted.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { type SliceClock, timeSlices } from '../../../../../shared/time/time-slices.ts';
import { hasCalendar } from './calendars.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { changedDays, describeDays, describeEffect } from './calendar-effects.ts';
import type { Catalog } from '../../../store/catalog/catalog.ts';

export interface CalendarChangeDeps {
  catalog: Catalog;
  store: WithStatus<'listSchedules'>;
  clock: Pick<Clock, 'now'> & SliceClock;
}

/** A schedule with a calendar. */
interface User {
  row: ScheduleRow;
  plan: SchedulePlan;
  calendar: string;
  namespace: string;
}

const pageRows = 1_000;
const maxNamedSchedules = 10;
/** Time after which the times of further schedules are not compared. Monotonic milliseconds. */
const maxCompareMs = 3_000;

export function storedCalendars(catalog: Catalog): FindCalendar {
  const entries = catalog.entries('calendar');
  return (name) => entries.get(name)?.value;
}

/** Returns the calendars after a change. A base may be missing, as in a dry run. */
function changedCalendars(catalog: Catalog, name: string, value: Calendar): FindCalendar {
  const [stored, missing] = [storedCalendars(catalog), {}];
  return (each) => (each === name ? value : (stored(each) ?? missing));
}

/** Returns a calendar, or undefined if it is missing or concurrent changes have broken its bases. */
function resolved(name: string, find: FindCalendar, namespace: string): OpenTimes | undefined {
  try {
    return resolveCalendar(name, find, namespace);
  } catch {
    return undefined;
  }
}

/** Returns a value that is local if the stored one is. Throws INVALID_ARGUMENT if it cannot be local. */
export function withStoredScope(name: string, value: Calendar, before: Calendar | undefined): Calendar {
  if (value.local && (namespaceOf(name) === '' || before?.local === false))
    throw new LtsError(
      'INVALID_ARGUMENT',
      `calendar ${name} is a shared one, and cannot become the local one of a namespace; write its full name without local, or choose another name`,
    );
  return before?.local ? { ...value, local: true } : value;
}

/** Checks a new version against the other calendars, and says what it does. Throws INVALID_ARGUMENT for its bases and their limits. */
export async function checkCalendarChange(
  deps: CalendarChangeDeps,
  name: string,
  value: Calendar,
  rights?: Rights,
): Promise<string[]> {
  const { catalog, clock } = deps;
  await catalog.refresh();
  const [stored, changed] = [storedCalendars(catalog), changedCalendars(catalog, name, value)];
  const namespace = namespaceOf(name);
  const after = resolveCalendar(name, changed, namespace);
  for (const each of new Set([name, ...catalog.entries('calendar').keys()])) {
    if (value.local && changed(each)?.local && namespaceOf(each) !== namespace) continue;
    const { calendars } = resolveCalendar(each, changed, value.local ? namespace : namespaceOf(each));
    if (calendars.includes(value)) checkCalendarLimits(calendars, `calendar ${each} and its bases`);
  }
  const warnings = midnightWarnings(value.rules ?? []).map((text) => `calendar ${name}: ${text}`);
  const before = resolved(value.local ? withoutNamespace(namespace, name) : name, stored, namespace);
  const days = before ? changedDays([before, after], clock.now()) : [];
  if (before === undefined || days.length === 0) return warnings;
  const effects = await effectsOn(deps, changed, days, rights);
  return [...warnings, `calendar ${name} ${describeDays([before, after], days)}; ${effects}`];
}

/** Names the schedules whose times change, as far as the caller may know them. */
async function effectsOn(
  deps: CalendarChangeDeps,
  changed: FindCalendar,
  days: readonly number[],
  rights: Rights | undefined,
): Promise<string> {
  const { catalog, clock } = deps;
  const [giveWay, until] = [timeSlices(clock), clock.monotonic() + maxCompareMs];
  // Resolving one version drops the other from the cache, so both are kept here.
  const versions = new Map<string, (OpenTimes | undefined)[]>();
  const effects = new Map<string, string | undefined>();
  const found: string[] = [];
  for await (const { row, plan, calendar, namespace } of usersOf(deps)) {
    await giveWay();
    const use = `${namespace} ${calendar}`;
    const [before, after] =
      versions.get(use) ?? [storedCalendars(catalog), changed].map((find) => resolved(calendar, find, namespace));
    versions.set(use, [before, after]);
    if (!before || !after || before === after) continue;
    const spread =
      plan.times.kind === 'cron' && isSpread(plan.times.expression) ? spreadOf(row.nodeGroup, row.taskId) : '';
    const key = JSON.stringify([namespace, spread, plan.times, plan.calendar, plan.startAt, plan.endAt]);
    if (!effects.has(key))
      effects.set(
        key,
        clock.monotonic() < until ? describeEffect(plan, spread, [before, after], days, clock.now()) : 'may change',
      );
    const effect = effects.get(key);
    if (effect !== undefined) found.push(maySee(row, rights) ? `${row.nodeGroup}/${row.taskId} ${effect}` : '');
  }
  if (found.length === 0) return 'no schedule gets other times';
  const named = found.filter(Boolean).slice(0, maxNamedSchedules);
  return [`${counted(found.length, 'schedule gets', 'schedules get')} other times`, ...named].join('\n  ');
}

/** Throws NOT_CHANGEABLE if a schedule has the calendar. */
export async function requireUnusedCalendar(
  deps: CalendarChangeDeps,
  name: string,
  rights: Rights | undefined,
): Promise<void> {
  const stored = storedCalendars(deps.catalog);
  for await (const { row, calendar, namespace } of usersOf(deps))
    if (uses(calendar, stored, namespace, name))
      throw new LtsError('NOT_CHANGEABLE', `${nameOf(row, rights)} has calendar ${name}; change or delete it first`);
}

/** Throws NOT_PERMITTED if the calendar decides the times of a schedule, or the deadlines of a rule, that the caller may not change. */
export async function requireCalendarUsers(
  deps: CalendarChangeDeps,
  name: string,
  value: Calendar,
  rights: Rights | undefined,
): Promise<void> {
  const allowed = rights?.groupsOf(['operate']);
  if (allowed === undefined || allowed.isAll) return;
  const { catalog } = deps;
  await catalog.refresh();
  const changed = changedCalendars(catalog, name, value);
  const isForeign = (calendar: string, group: string): boolean =>
    !allowed.has(group) && uses(calendar, changed, namespaceOf(group), name);
  const refuse = (user: string): never => {
    throw new LtsError(
      'NOT_PERMITTED',
      `${user} uses calendar ${name}; to change it, a token needs the role operate in each group that uses it`,
    );
  };
  for (const { value: rule } of catalog.entries('alert').values())
    if (rule.node_groups.some((group) => isForeign(rule.calendar, group))) refuse('an alert rule of another group');
  for await (const { row, calendar } of usersOf(deps))
    if (isForeign(calendar, row.nodeGroup)) refuse(nameOf(row, rights));
}

/** Whether a name means a stored calendar in a namespace, or one that is built on it. */
function uses(root: string, find: FindCalendar, namespace: string, storedName: string): boolean {
  const names = new Set([root]);
  for (const name of names) {
    const stored = storedCalendarName(name, find, namespace);
    if (stored === storedName) return true;
    for (const base of find(stored ?? '')?.bases ?? []) names.add(base);
  }
  return false;
}

/** Reads all schedules, and lists those with a calendar. */
async function* usersOf({ store }: CalendarChangeDeps): AsyncGenerator<User> {
  let rows: ScheduleRow[] = [];
  do {
    rows = await store.status.listSchedules({ nodeGroup: '', state: undefined, after: rows.at(-1), limit: pageRows });
    for (const row of rows.filter(hasCalendar)) {
      const plan = planFromText(row.plan);
      yield { row, plan, calendar: plan.calendar?.name ?? '', namespace: namespaceOf(row.nodeGroup) };
    }
  } while (rows.length === pageRows);
}

function maySee({ nodeGroup }: ScheduleRow, rights: Rights | undefined): boolean {
  return rights?.groupsOf(['read']).has(nodeGroup) ?? true;
}

function nameOf(row: ScheduleRow, rights: Rights | undefined): string {
  return maySee(row, rights) ? `schedule ${row.taskId} of group ${row.nodeGroup}` : 'a schedule of another group';
}
