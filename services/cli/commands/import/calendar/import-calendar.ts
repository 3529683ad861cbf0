import { kindNamed } from '../../../../../shared/catalog/kinds.ts';
import type { ValuesOf } from '../../../../../shared/config/settings.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import { dayMs, formatDate, lastYear, toCivilDate } from '../../../../../shared/schedule/civil-date.ts';
import { systemClock } from '../../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../../command.ts';
import { formatRows } from '../../../output/columns.ts';
import type { Output } from '../../../output/output.ts';
import { UsageError } from '../../../usage-error.ts';
import { fromFileForm } from '../../catalog/file-form.ts';
import { yamlOf } from '../../../../../shared/definitions/yaml-text.ts';
import { titleOf, zoneOption } from '../entry.ts';
import type { importCalendarOptions } from '../options.ts';
import { closedBy, closedWeekdays, type FileRule, lastYearOf, rulesOf } from './calendar-of.ts';
import { type HolidayFile, readHolidayFile } from './holiday-file.ts';
import { type DecidedEvent, Selection } from './selection.ts';

type Options = ValuesOf<typeof importCalendarOptions>;

/** lts import calendar: prints holiday files as a calendar for `lts apply`, and their titles. */
export const importCalendar: ClientHandler<Options> = async ({ args, options, output }) => {
  const thisYear = toCivilDate(Math.floor(systemClock.now() / dayMs)).year;
  const events = await readEvents(
    args.filter((file) => file !== undefined),
    options,
    thisYear,
    output,
  );
  const taken = events.filter(({ outcome }) => outcome !== 'LEFT_OUT');
  printTitles(events, output);
  if (taken.length === 0) throw new UsageError('no holiday fits --match and --where');
  const year = lastYearOf(taken);
  const weekend = options.weekend === undefined ? [] : [{ days: options.weekend }];
  const calendar = {
    name: options.name,
    valid_until: `${year}-12-31`,
    rules: [...weekend, ...rulesOf(taken, options.keepHours)],
  };
  try {
    fromFileForm(kindNamed('calendar'), structuredClone(calendar));
  } catch (error) {
    throw error instanceof LtsError ? new UsageError(`the calendar would be refused: ${error.message}`) : error;
  }
  checkWeekends(events, weekend);
  output.data({ calendars: [calendar] }, () => yamlOf({ calendars: [calendar] }));
  const counts = closedWeekdays(taken, calendar.rules).map(([each, days]) => `${days} in ${each}`);
  output.message(`closed days from Monday to Friday: ${counts.join(', ')}`);
  if (year < thisYear) output.message(`warning: the events end in ${year}`);
  const partial = taken.find(({ from, until }) => from % dayMs !== 0 || until % dayMs !== 0);
  if (partial && !options.keepHours)
    output.message(
      `warning: events with hours, as on ${formatDate(Math.floor(partial.from / dayMs))}, count for whole days; --keep-hours keeps their hours`,
    );
  if (options.weekend === undefined) output.message('weekends stay open; to close them, add --weekend SAT-SUN');
  return 'ok';
};

async function readEvents(
  paths: readonly string[],
  options: Options,
  thisYear: number,
  output: Output,
): Promise<DecidedEvent[]> {
  const selection = new Selection(options);
  const years = { firstYear: thisYear, lastYear: Math.min(thisYear + options.years - 1, lastYear) };
  const readOptions = { ...options, ...years, zone: zoneOption(options.zone), roles: selection.roles };
  const files: HolidayFile[] = [];
  for (const path of paths) files.push(await readHolidayFile(path, readOptions));
  if (files.every(({ events }) => events.length === 0)) throw new UsageError('there are no events');
  selection.checkNames(files);
  const covered = files.map(
    ({ events }) => new Set(events.map(({ from }) => toCivilDate(Math.floor(from / dayMs)).year)),
  );
  const last = lastYearOf(files.flatMap(({ events }) => events));
  const all = Array.from({ length: Math.max(0, last - thisYear + 1) }, (_, i) => thisYear + i);
  const isListed = (year: number): boolean => covered.some((each) => each.has(year));
  // One file for each year is usual. A file of several years that ends before the others is outdated.
  const gaps = all.filter((year) => !isListed(year) && covered.some((each) => Math.min(...each) < year));
  if (gaps.length > 0) output.message(`warning: there are no events in ${gaps.slice(0, 10).join(', ')}`);
  for (const [i, each] of covered.entries())
    if (each.size > 2 && Math.max(...each) < last)
      output.message(
        `warning: the events of ${paths[i]} end in ${Math.max(...each)}, those of another file in ${last}`,
      );
  return files.flatMap((file) => selection.decide(file, (text) => output.message(`warning: ${text}`)));
}

/** Throws UsageError for "no holiday" on a weekend, which is a make-up day in some files and an ordinary weekend in others. */
function checkWeekends(events: readonly DecidedEvent[], weekend: readonly FileRule[]): void {
  const isWeekend = closedBy(weekend);
  for (const { outcome, deniedBy, from, until } of events) {
    if (outcome !== 'LEFT_OUT' || deniedBy === undefined) continue;
    for (let day = Math.floor(from / dayMs); day * dayMs < Math.min(until, from + 7 * dayMs); day++)
      if (isWeekend(day))
        throw new UsageError(
          `${formatDate(day)} is on a weekend and is listed as no holiday; make such days working days with --column ${quoted(`${deniedBy}=closed`)}, or take only the holidays with --where ${quoted(`${deniedBy}=REGEX`)}`,
        );
  }
}

/** Prints what each title has become, because files also list days that are not free. */
function printTitles(events: readonly DecidedEvent[], output: Output): void {
  const counts = new Map<string, [string, number, string]>();
  for (const { title, outcome } of events) {
    const key = `${outcome} ${title}`;
    counts.set(key, [outcome, (counts.get(key)?.[1] ?? 0) + 1, titleOf(title)]);
  }
  if (counts.size > 0) output.message(formatRows({ head: ['outcome', 'events', 'title'], rows: [...counts.values()] }));
}
