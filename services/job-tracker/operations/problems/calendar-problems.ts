import { namespaceOf } from '../../../../shared/namespace/names.ts';
import { dayMs, parseDate } from '../../../../shared/schedule/civil-date.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import type { Finding } from './problem.ts';

const warningDays = 30;

/** Finds the calendars whose rules end soon, or have ended. */
export function calendarFindings(catalog: Pick<Catalog, 'entries'>, now: number): Finding[] {
  return [...catalog.entries('calendar').values()].flatMap(({ name, value: { valid_until: until } }): Finding[] => {
    if (now < ((parseDate(until) ?? Infinity) - warningDays) * dayMs) return [];
    const cause =
      'schedules that use this calendar will fire on holidays after that date; add those holidays, and move valid_until';
    const namespace = namespaceOf(name);
    return [
      { kind: 'CALENDAR_ENDS', node_group: namespace && `${namespace}:*`, subject: name, values: { until }, cause },
    ];
  });
}
