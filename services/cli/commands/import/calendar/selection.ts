import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import { UsageError } from '../../../usage-error.ts';
import type { ColumnRole } from '../options.ts';
import { appleDayProperty, type CalendarEvent } from './calendar-event.ts';
import type { GivenRoles } from './csv-columns.ts';
import type { HolidayFile } from './holiday-file.ts';
import { columnDoubt, propertyDoubt } from './unread-fields.ts';

export interface SelectionOptions {
  match: string | undefined;
  open: string;
  where: readonly string[] | undefined;
  column: readonly string[] | undefined;
}

/** An event and its effect on the calendar. */
export interface DecidedEvent extends CalendarEvent {
  outcome: 'CLOSED' | 'OPEN' | 'LEFT_OUT';
}

/** Decides by the options which events close or open their days. All members throw UsageError. */
export class Selection {
  readonly roles: GivenRoles;
  readonly #match: RegExp | undefined;
  readonly #open: RegExp;
  readonly #where: readonly (readonly [name: string, pattern: RegExp])[];

  constructor({ match, open, where = [], column = [] }: SelectionOptions) {
    this.#match = match === undefined ? undefined : patternOf('--match', match);
    this.#open = patternOf('--open', open);
    this.#where = where.map(splitPair).map(([name, source]) => [name, patternOf('--where', source)]);
    this.roles = new Map(column.map(splitPair) as [string, ColumnRole][]);
  }

  /** Refuses names in --where and --column that no file has. */
  checkNames(files: readonly HolidayFile[]): void {
    const check = (flag: string, names: Iterable<string>, among: readonly HolidayFile[]): void => {
      const known = new Set(among.flatMap(fieldNamesOf));
      for (const name of names)
        if (!known.has(name))
          throw new UsageError(
            `${flag}: no file has ${quoted(name)}; there are ${[...known].slice(0, 50).map(quoted).join(', ') || 'no columns'}`,
          );
    };
    check(
      '--where',
      this.#where.map(([name]) => name),
      files,
    );
    check(
      '--column',
      this.roles.keys(),
      files.filter(({ unread }) => unread !== undefined),
    );
  }

  /** Decides the events of a file. Refuses it if a field that could change its days is neither read nor chosen. */
  decide(file: HolidayFile, warn: (text: string) => void): DecidedEvent[] {
    const names = fieldNamesOf(file);
    const where = this.#where.filter(([name]) => names.includes(name));
    const isUndecided = (name: string): boolean => !where.some(([each]) => each === name);
    // The other events of Apple's files are festivals and solar terms.
    if (names.includes(appleDayProperty) && isUndecided(appleDayProperty)) where.push([appleDayProperty, /./]);
    const events = file.events.map((event): DecidedEvent => {
      const fits = where.every(([name, pattern]) => pattern.test(event.fields.get(name) ?? ''));
      if (!fits || this.#match?.test(event.title) === false)
        return { ...event, deniedBy: undefined, outcome: 'LEFT_OUT' };
      if (event.fault !== undefined)
        throw new UsageError(
          `${file.name}: event ${quoted(event.title)}: ${event.fault}; leave the event out with --match or --where`,
        );
      const open = event.open ?? this.#open.test(event.title);
      return { ...event, open, outcome: open ? 'OPEN' : event.deniedBy === undefined ? 'CLOSED' : 'LEFT_OUT' };
    });
    const unread = (file.unread ?? names).filter(isUndecided);
    const closed = events.filter(({ outcome }) => outcome === 'CLOSED');
    const doubtOf = file.unread === undefined ? propertyDoubt : columnDoubt;
    const doubtsOf = (areChosen: boolean): string[] =>
      unread.flatMap((name) => doubtOf(name, { events: closed, areChosen }) ?? []);
    const hasFlags = events.some(({ open, deniedBy }) => open === true || deniedBy !== undefined);
    const doubts = doubtsOf(hasFlags || this.#match !== undefined);
    if (doubts.length > 0)
      throw new UsageError(`${file.name} has more that could change its days: ${doubts.join('. Also, ')}`);
    if (this.#match !== undefined) for (const doubt of doubtsOf(hasFlags)) warn(`${file.name}: ${doubt}`);
    if (file.unread !== undefined && unread.length > 0)
      warn(`these columns of ${file.name} are not read: ${unread.join(', ')}`);
    for (const [name] of this.#where)
      if (isUndecided(name)) warn(`${file.name} has no ${quoted(name)}, so that --where does not apply to it`);
    return events;
  }
}

function fieldNamesOf({ events }: HolidayFile): string[] {
  const names = new Set<string>();
  for (const { fields } of events) for (const name of fields.keys()) names.add(name);
  return [...names];
}

function splitPair(pair: string): [name: string, value: string] {
  const at = pair.indexOf('=');
  return [pair.slice(0, at).trim().toLowerCase(), pair.slice(at + 1)];
}

function patternOf(flag: string, source: string): RegExp {
  try {
    return new RegExp(source, 'i');
  } catch (error) {
    throw new UsageError(`${flag}: ${messageOf(error)}`);
  }
}
