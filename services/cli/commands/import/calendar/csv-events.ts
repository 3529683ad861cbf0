import { quoted } from '../../../../../shared/errors/quoted.ts';
import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import { type CsvRow, csvRows } from '../../../job-input/csv-rows.ts';
import { UsageError } from '../../../usage-error.ts';
import { type CalendarEvent, maxEvents } from './calendar-event.ts';
import { type DateOrder, dayOf, midnightSuffix, parseFlag, parseTime } from './csv-cells.ts';
import { findTable, type GivenRoles, type Role, rolesOf } from './csv-columns.ts';

const maxColumns = 200;

/** Reads a CSV file of days. Returns its events and the columns that were not read. Throws UsageError. */
export async function csvEvents(
  path: string,
  start: string,
  order: DateOrder | undefined,
  given: GivenRoles = new Map(),
): Promise<{ events: CalendarEvent[]; unread: string[] }> {
  const { dialect, hasHeader } = findTable(start, given);
  const table: CsvRow[] = [];
  for await (const row of csvRows(path, dialect))
    if (table.push(row) > maxEvents + Number(hasHeader))
      throw new UsageError(`${row.place} is past ${maxEvents.toLocaleString('en-US')} rows`);
  const width = table.reduce(
    (max, { cells }) => Math.max(max, cells.findLastIndex((cell) => cell.trim() !== '') + 1),
    0,
  );
  if (width > maxColumns) throw new UsageError(`line 1 begins a table of more than ${maxColumns} columns`);
  const header = hasHeader ? (table.shift()?.cells.slice(0, width) ?? []) : Array.from({ length: width }, () => '');
  // A column without a name of its own goes by its number.
  const names = header
    .map((cell) => cell.trim().toLowerCase())
    .map((name, at, all) => (name === '' || all.indexOf(name) < at ? String(at + 1) : name));
  const roles = rolesOf(names, table, given);
  const rows = table.map((row) => new DayRow(row, names, roles, order));
  const until = roles.get('until');
  const isEndGuessed = until !== undefined && until !== 'until' && !given.has(until);
  if (isEndGuessed) checkEndIsLastDay(rows, until);
  const read = new Set([...roles.values(), ...given.keys()]);
  return {
    events: rows.map((row) => row.event(isEndGuessed, given.has(roles.get('closed') ?? ''))),
    unread: names.filter((name) => !read.has(name)),
  };
}

/** Throws UsageError if the end dates may be exclusive: no row ends on its first day, and one on the next or at midnight. */
function checkEndIsLastDay(rows: readonly DayRow[], column: string): void {
  const dated = rows.filter((row) => row.cell('endTime') === '');
  if (dated.some(({ first, last }) => last === first)) return;
  const odd = dated.find((row) => row.last === row.first + 1 || midnightSuffix.test(row.cell('until')));
  if (odd !== undefined)
    throw new UsageError(
      `${odd.place} ends on ${quoted(odd.cell('until'))}; give --column ${quoted(`${column}=until`)} if that is its last day, or ${quoted(`${column}=end`)} if it is the day after`,
    );
}

/** A row whose cells are read by their roles. Throws UsageError for a malformed cell. */
class DayRow {
  readonly place: string;
  /** Day numbers of the start and the end, as they are written. */
  readonly first: number;
  readonly last: number;
  readonly #fields: ReadonlyMap<string, string>;
  readonly #roles: ReadonlyMap<Role, string>;

  constructor({ cells, place }: CsvRow, names: readonly string[], roles: ReadonlyMap<Role, string>, order?: DateOrder) {
    this.place = place;
    this.#fields = new Map(names.map((name, at) => [name, cells[at]?.trim() ?? '']));
    this.#roles = roles;
    this.first = dayOf(this.cell('date'), order, place);
    this.last = dayOf(this.cell('until') || this.cell('end') || this.cell('date'), order, place);
    if (this.last < this.first) throw new UsageError(`${place} ends before it starts`);
    if (cells.slice(names.length).some((cell) => cell.trim() !== ''))
      throw new UsageError(`${place} has more values than the header; put a value with the separator in quotes`);
  }

  cell(role: Role): string {
    return this.#fields.get(this.#roles.get(role) ?? '') ?? '';
  }

  event(isEndGuessed: boolean, isClosedGiven: boolean): CalendarEvent {
    const title = this.cell('note');
    return {
      title,
      ...this.#span(isEndGuessed),
      ...this.#state(isClosedGiven),
      isRecurring: false,
      fields: this.#fields,
    };
  }

  #span(isEndGuessed: boolean): Pick<CalendarEvent, 'from' | 'until'> {
    const [start, end] = (['startTime', 'endTime'] as const).map((role) =>
      this.#parse(role, parseTime, 'a time such as 13:00'),
    );
    const hasHours = this.#flag('allDay') !== true;
    const isExclusive = this.last > this.first && (this.#roles.has('end') || (isEndGuessed && end === 0));
    const from = this.first * dayMs + (hasHours ? (start ?? 0) : 0);
    const until = this.last * dayMs + ((hasHours && end) || (isExclusive ? 0 : dayMs));
    if (until < from) throw new UsageError(`${this.place} ends before it starts`);
    return until > from ? { from, until } : { from: this.first * dayMs, until: (this.first + 1) * dayMs };
  }

  #state(isClosedGiven: boolean): Pick<CalendarEvent, 'open' | 'deniedBy'> {
    const [open, column] = [this.#flag('open'), this.#roles.get('closed')];
    if (open !== undefined || column === undefined) return { open };
    // The office calendar of Taiwan has 2 for a free day.
    const isTaiwanese = column === '是否放假';
    if ((isTaiwanese && this.cell('closed') === '2') || this.#flag('closed') === true) return { open: false };
    // Files in Chinese mark their make-up days in this way. In others, an ordinary Sunday is no holiday either.
    const meansWork = isClosedGiven || isTaiwanese || column === 'isoffday' || this.cell('closed') === '否';
    return meansWork ? { open: true } : { deniedBy: column };
  }

  #flag(role: Role): boolean | undefined {
    return this.#parse(role, parseFlag, 'true or false');
  }

  #parse<T>(role: Role, parse: (cell: string) => T | undefined, form: string): T | undefined {
    const [cell, column = ''] = [this.cell(role), this.#roles.get(role)];
    const value = parse(cell);
    if (value !== undefined || cell === '') return value;
    throw new UsageError(
      `${this.place} has ${column} ${quoted(cell)}; write ${form}, or give --column ${quoted(`${column}=ignore`)}`,
    );
  }
}
