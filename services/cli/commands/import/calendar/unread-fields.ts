import { quoted } from '../../../../../shared/errors/quoted.ts';
import { dayMs, toCivilDate, weekdayOf } from '../../../../../shared/schedule/civil-date.ts';
import type { CalendarEvent } from './calendar-event.ts';
import { isDate, parseFlag, possibleDays } from './csv-cells.ts';

/*
 * Checks of the columns and properties that the importer does not read. The meaning of a column is not known, so one
 * whose values differ between closed days may select them, unless its name or its values show that it is harmless.
 */

const scopeNames =
  /region|zone|state|countr|count(y|ies)|province|[ck]anton|land|city|office|site|locat|division|jurisdiction|type|kind|categor|status|地区|地區|类型|類型|类别|類別/;
const labelNames =
  /name|title|label|^nom|feiertag$|bezeichnung|^(holiday|subject|summary|event|reason)$|名|節日$|节日$/;
const proseNames = /descr|comment|remark|note|information|detail|备注|備註|说明|說明/;
const lengthNames = /days|duration|length|hours|repeat|recur|rrule|天数|天數/;
/** Names of bookkeeping, of parts of the date, and of the columns of Outlook that say nothing about days. */
const harmlessNames =
  /^(_?id|u?uid|no\.?|nr\.?|#|index|url|link|source|year|quarter|month|week|weekday|day([-_ ]?of[-_ ]?(the )?(week|month|year))?|wochentag|星期|曜日|private|priority|sensitivity)$|^(created|updated|modified|reminder|meeting)/;
/** Properties of ICS by which publishers tell free days from others. */
const selectingProperties = /^(categories|location|status|transp|x-microsoft-cdo-busystatus)$/;
const ownProperties = /^x-(?!microsoft-|ms-|moz-|apple-|lic-|google-|alt-desc)/;
const maxShownValues = 4;

export const isScopeName = (name: string): boolean => scopeNames.test(name);
export const isLabelName = (name: string): boolean => labelNames.test(name);

/** The events of a file that would close days. */
export interface ClosedEvents {
  events: readonly CalendarEvent[];
  /** Whether flags or titles already choose the days, so that descriptions are only text. */
  areChosen: boolean;
}

/** Returns the problem and its remedy if an unread column could change the days. */
export function columnDoubt(name: string, closed: ClosedEvents): string | undefined {
  const values = valuesOf(name, closed.events);
  const filled = values.filter(Boolean);
  const doubt = (remedy: string): string =>
    `the column ${quoted(name)} has ${shown(values)}; ${remedy}, or give --column ${quoted(`${name}=ignore`)}`;
  const role = (each: string): string => quoted(`${name}=${each}`);
  const choose = `choose rows with --where ${role('REGEX')}`;
  if (filled.length === 0 || harmlessNames.test(name) || followsDate(name, closed.events)) return undefined;
  if (lengthNames.test(name))
    return filled.join() === '1' && !/re|hours/.test(name)
      ? undefined
      : doubt('write out the days in the columns date and until');
  if (filled.every((value) => parseFlag(value) !== undefined))
    return doubt(`say what yes means with --column ${role('closed')} or ${role('open')}, ${choose}`);
  if (isProse(name)) return describesKinds(name, closed) ? doubt(choose) : undefined;
  if (filled.some(isDate))
    return doubt(`take it as the last day with --column ${role('until')}, as the day itself with ${role('date')}`);
  return values.length > 1 && (isScopeName(name) || !isLabelName(name)) ? doubt(choose) : undefined;
}

/** Returns the problem and its remedy if a property of ICS could change the days. */
export function propertyDoubt(name: string, closed: ClosedEvents): string | undefined {
  const values = valuesOf(name, closed.events);
  const isOwn = ownProperties.test(name);
  const hasFlags = values.some((value) => parseFlag(value) !== undefined);
  const selects =
    selectingProperties.test(name) ||
    (isOwn && (isScopeName(name) || hasFlags)) ||
    ((isOwn || isProse(name)) && describesKinds(name, closed));
  const upper = name.toUpperCase();
  return selects && values.length > 1
    ? `${upper} has ${shown(values)}; choose events with --where "${upper}=REGEX", or take all with --where ${upper}=`
    : undefined;
}

function isProse(name: string): boolean {
  return proseNames.test(name) && !isScopeName(name);
}

/** Whether descriptions sort the events into kinds, as those of Google do: by known words, or one text for several titles. */
function describesKinds(name: string, { events, areChosen }: ClosedEvents): boolean {
  if (areChosen || valuesOf(name, events).length < 2) return false;
  const titles = new Map<string, string>();
  return events.some(({ fields, title }) => {
    const text = fields.get(name) ?? '';
    const other = titles.get(text) ?? title;
    titles.set(text, title);
    return /^observance|holiday in\b/i.test(text) || (text !== '' && other !== title);
  });
}

/** Whether a column only repeats the date, its year or its weekday, or numbers the rows. */
function followsDate(name: string, events: readonly CalendarEvent[]): boolean {
  const rows = events.map(({ fields, from }) => ({ cell: fields.get(name) ?? '', day: Math.floor(from / dayMs) }));
  const count = (keyOf: (row: (typeof rows)[number]) => unknown): number => new Set(rows.map(keyOf)).size;
  const cells = count(({ cell }) => cell);
  const isWeekday =
    cells === count(({ day }) => weekdayOf(day)) && cells === count(({ cell, day }) => weekdayOf(day) + cell);
  return (
    rows.every(({ cell, day }) => cell === String(toCivilDate(day).year) || possibleDays(cell).includes(day)) ||
    // Few rows fit by chance.
    (isWeekday && cells > 3 && rows.length >= cells + 3) ||
    (rows.length > 3 && rows.every(({ cell }, at) => Number(cell) === Number(rows[0]?.cell) + at))
  );
}

function valuesOf(name: string, events: readonly CalendarEvent[]): string[] {
  return [...new Set(events.map(({ fields }) => fields.get(name) ?? ''))];
}

function shown(values: readonly string[]): string {
  return [...values.slice(0, maxShownValues).map(quoted), ...(values.length > maxShownValues ? ['…'] : [])].join(', ');
}
