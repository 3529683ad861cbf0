import { kindNamed } from '../../../../../shared/catalog/kinds.js';
import type { ValuesOf } from '../../../../../shared/config/settings.js';
import { LtsError, messageOf } from '../../../../../shared/errors/lts-error.js';
import { dayMs, lastYear, toCivilDate } from '../../../../../shared/schedule/civil-date.js';
import { systemClock } from '../../../../../shared/time/clock.js';
import type { ClientHandler } from '../../../command.js';
import { startOf } from '../../../job-input/csv-rows.js';
import { readInput } from '../../../options/read-input.js';
import { formatRows } from '../../../output/columns.js';
import type { Output } from '../../../output/output.js';
import { UsageError } from '../../../usage-error.js';
import { fromFileForm } from '../../catalog/file-form.js';
import { yamlOf } from '../../../../../shared/definitions/yaml-text.js';
import { titleOf, zoneOption } from '../entry.js';
import { withInputFile } from '../input-file.js';
import type { importCalendarOptions } from '../options.js';
import type { CalendarEvent } from './calendar-event.js';
import { lastYearOf, rulesOf } from './calendar-of.js';
import { csvEvents } from './csv-events.js';

type Options = ValuesOf<typeof importCalendarOptions>;

const maxIcsMiB = 16;

/** lts import calendar: prints holiday files as a calendar for `lts apply`, and their titles. */
export const importCalendar: ClientHandler<Options> = async ({ args, options, output }) => {
  const [match, open] = [patternOf('--match', options.match ?? ''), patternOf('--open', options.open)];
  const thisYear = toCivilDate(Math.floor(systemClock.now() / dayMs)).year;
  const read: CalendarEvent[][] = [];
  for (const file of args) if (file !== undefined) read.push(await readEvents(file, options, thisYear, output));
  const events = read.flat().map((event) => ({ ...event, open: event.open ?? open.test(event.title) }));
  const taken = events.filter(({ title }) => match.test(title));
  printTitles(events, match, output);
  if (taken.length === 0) throw new UsageError(events.length === 0 ? 'there are no events' : 'no title fits --match');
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
  output.data({ calendars: [calendar] }, () => yamlOf({ calendars: [calendar] }));
  if (year < thisYear) output.message(`warning: the events end in ${year}`);
  if (options.weekend === undefined) output.message('weekends stay open; to close them, add --weekend SAT-SUN');
  return 'ok';
};

function patternOf(flag: string, source: string): RegExp {
  try {
    return new RegExp(source, 'i');
  } catch (error) {
    throw new UsageError(`${flag}: ${messageOf(error)}`);
  }
}

function readEvents(file: string, options: Options, thisYear: number, output: Output): Promise<CalendarEvent[]> {
  const zone = zoneOption(options.zone);
  return withInputFile(file, async (path, name) => {
    const start = await startOf(path);
    if (/^\s*BEGIN:VCALENDAR/i.test(start)) {
      const { icsEvents } = await import('./ics-events.js');
      const years = { firstYear: thisYear, lastYear: Math.min(thisYear + options.years - 1, lastYear) };
      return icsEvents(name, readInput(path, maxIcsMiB, 'export fewer years'), { zone, ...years });
    }
    const { events, unread } = await csvEvents(path, start, options.dateOrder);
    if (unread.length > 0) output.message(`warning: these columns of ${name} are not read: ${unread.join(', ')}`);
    return events;
  });
}

/** Prints what each title has become, because files also list days that are not free. */
function printTitles(events: readonly CalendarEvent[], match: RegExp, output: Output): void {
  const counts = new Map<string, [string, number, string]>();
  for (const { title, open } of events) {
    const outcome = !match.test(title) ? 'LEFT_OUT' : open ? 'OPEN' : 'CLOSED';
    const key = `${outcome} ${title}`;
    counts.set(key, [outcome, (counts.get(key)?.[1] ?? 0) + 1, titleOf(title)]);
  }
  if (counts.size > 0) output.message(formatRows({ head: ['outcome', 'events', 'title'], rows: [...counts.values()] }));
}
