import type { Rights } from '../../../shared/access/rights.js';
import { type OpenTimes, resolveCalendar } from '../../../shared/calendar/open-times.js';
import { checkCalendarLimits } from '../../../shared/catalog/calendar.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import type { Calendar } from '../../../shared/grpc/generated/lts/v1/Calendar.js';
import { dayMs, formatDate } from '../../../shared/schedule/civil-date.js';
import { maxShiftDays } from '../../../shared/schedule/next-local.js';
import { planFromText } from '../../../shared/schedule/schedule-plan.js';
import type { Clock } from '../../../shared/time/clock.js';
import { hasCalendar } from '../schedule/calendars.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { WithStatus } from '../store/status-store.js';
import type { Catalog } from './catalog.js';

export interface CalendarChangeDeps {
  catalog: Catalog;
  store: WithStatus<'listSchedules'>;
  clock: Pick<Clock, 'now'>;
}

const pageRows = 1_000;
const maxNamedDays = 5;

/** Checks a new version against the other calendars, and returns warnings. Throws INVALID_ARGUMENT for its bases and their limits. */
export async function checkCalendarChange(
  { catalog, clock }: CalendarChangeDeps,
  name: string,
  value: Calendar,
): Promise<string[]> {
  await catalog.refresh();
  const entries = catalog.entries('calendar');
  const stored = (each: string): Calendar | undefined => entries.get(each)?.value;
  // In a dry run, a base may be missing.
  const changed = (each: string): Calendar => (each === name ? value : (stored(each) ?? {}));
  const after = resolveCalendar(name, changed);
  for (const each of new Set([name, ...entries.keys()])) {
    const { calendars } = resolveCalendar(each, changed);
    if (calendars.includes(value)) checkCalendarLimits(calendars, `calendar ${each} and its bases`);
  }
  const days = entries.has(name) ? changedDays(before(name, stored), after, clock.now()) : [];
  if (days.length === 0) return [];
  const more = days.length > maxNamedDays ? ` and ${days.length - maxNamedDays} more` : '';
  return [
    `calendar ${name} opens or closes days near today: ${days.slice(0, maxNamedDays).join(', ')}${more}. A schedule with shift or open_day may run twice for a period, or not at all; compare its last and next time with "lts schedule get"`,
  ];
}

/** Returns the stored version, or undefined if concurrent changes have broken its bases. */
function before(name: string, stored: (name: string) => Calendar | undefined): OpenTimes | undefined {
  try {
    return resolveCalendar(name, stored);
  } catch {
    return undefined;
  }
}

function changedDays(old: OpenTimes | undefined, changed: OpenTimes, now: number): string[] {
  const near = Array.from({ length: 2 * maxShiftDays + 1 }, (_, i) => Math.floor(now / dayMs) - maxShiftDays + i);
  return near.filter((day) => old !== undefined && old.isOpen(day) !== changed.isOpen(day)).map(formatDate);
}

/** Throws NOT_CHANGEABLE if a schedule has the calendar. */
export async function requireUnusedCalendar(
  deps: CalendarChangeDeps,
  name: string,
  rights: Rights | undefined,
): Promise<void> {
  const user = await findUser(deps, (calendar) => calendar === name, rights);
  if (user !== undefined)
    throw new LtsError('NOT_CHANGEABLE', `${user} has calendar ${name}; change or delete it first`);
}

/** Throws NOT_PERMITTED if the calendar decides the times of a schedule, or the deadlines of a rule, that the caller may not change. */
export async function requireCalendarUsers(
  deps: CalendarChangeDeps,
  name: string,
  rights: Rights | undefined,
): Promise<void> {
  const allowed = rights?.groupsOf(['operate']);
  if (allowed === undefined || allowed.isAll) return;
  const { catalog } = deps;
  await catalog.refresh();
  const affected = new Set([name]);
  for (const base of affected)
    for (const each of catalog.entries('calendar').values())
      if (each.value.bases.includes(base)) affected.add(each.name);
  const isForeign = (calendar: string, group: string): boolean => affected.has(calendar) && !allowed.has(group);
  const hasRule = [...catalog.entries('alert').values()].some(({ value }) =>
    value.node_groups.some((group) => isForeign(value.calendar, group)),
  );
  const user = hasRule ? 'an alert rule of another group' : await findUser(deps, isForeign, rights);
  if (user !== undefined)
    throw new LtsError(
      'NOT_PERMITTED',
      `${user} uses calendar ${name}; to change it, a token needs the role operate in each group that uses it`,
    );
}

/** Names the first schedule whose calendar and group match, as far as the caller may know it. Reads all schedules. */
async function findUser(
  { store }: CalendarChangeDeps,
  matches: (calendar: string, group: string) => boolean,
  rights: Rights | undefined,
): Promise<string | undefined> {
  let rows: ScheduleRow[] = [];
  do {
    rows = await store.status.listSchedules({ nodeGroup: '', state: undefined, after: rows.at(-1), limit: pageRows });
    const user = rows.find(
      (row) => hasCalendar(row) && matches(planFromText(row.plan).calendar?.name ?? '', row.nodeGroup),
    );
    if (user === undefined) continue;
    const maySee = rights?.groupsOf(['read']).has(user.nodeGroup) ?? true;
    return maySee ? `schedule ${user.taskId} of group ${user.nodeGroup}` : 'a schedule of another group';
  } while (rows.length === pageRows);
  return undefined;
}
