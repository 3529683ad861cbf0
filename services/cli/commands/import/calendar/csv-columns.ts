import { quoted } from '../../../../../shared/errors/quoted.ts';
import { type CsvDialect, type CsvRow, dialectOf, findCsvHeader } from '../../../job-input/csv-rows.ts';
import { UsageError } from '../../../usage-error.ts';
import type { ColumnRole } from '../options.ts';
import { isDate, parseFlag } from './csv-cells.ts';
import { isLabelName, isScopeName } from './unread-fields.ts';

export type Role = ColumnRole | 'startTime' | 'endTime' | 'allDay';

/** The roles that --column gives, by the name of the column in lower case. */
export type GivenRoles = ReadonlyMap<string, ColumnRole>;

/** The names that a column may have, without spaces, dashes and underscores. Earlier ones are preferred. */
const columnNames = {
  date: ['date', 'startdate', '日期', '日付', '国民の祝日・休日月日'],
  until: ['until', 'enddate'],
  open: ['open', 'isworkday', 'isworkingday', 'isbusinessday'],
  closed: ['isholiday', '是否放假', 'isoffday', 'holiday', 'closed'],
  note: [
    'note',
    'name',
    'title',
    'holiday',
    'subject',
    'summary',
    'description',
    '名称',
    '备注',
    '国民の祝日・休日名称',
  ],
  startTime: ['starttime'],
  endTime: ['endtime'],
  allDay: ['alldayevent'],
} satisfies Partial<Record<Role, string[]>>;

const plainName = (name: string): string => name.replaceAll(/[-_ ]/g, '');

/** Finds the table in the start of a file: by a known header, or else by its first date. Throws UsageError. */
export function findTable(start: string, given: GivenRoles): { dialect: CsvDialect; hasHeader: boolean } {
  if (/^\s*(\{|\[\s*[{"[])/.test(start)) throw new UsageError('line 1 begins JSON; only ICS and CSV are read');
  if (/^\s*<[?!a-z]/i.test(start)) throw new UsageError('line 1 begins HTML or XML; only ICS and CSV are read');
  const isDateName = (name: string): boolean =>
    columnNames.date.includes(plainName(name)) || (given.get(name) === 'date' && /\D/.test(name));
  const header = findCsvHeader(start, (names) => names.some(isDateName));
  if (header !== undefined) return { dialect: header.dialect, hasHeader: true };
  const lines = start.split('\n');
  for (const [at, line] of lines.entries())
    for (const delimiter of ',;\t|') {
      const cells = cellsOf(line, delimiter);
      if (!cells.some(isDate)) continue;
      const before = lines.slice(0, at);
      // A row with a malformed date must not pass as a header or title.
      const odd = before.findIndex((each) =>
        /\b\d\d?\b|\d{5}|\d(st|nd|rd|th)\b/.test(cellsOf(each, delimiter)[cells.findIndex(isDate)] ?? ''),
      );
      if (odd !== -1)
        throw new UsageError(`line ${odd + 1} is neither a header nor a row with a date such as 2026-12-31`);
      const headerAt = before.findLastIndex((each) => cellsOf(each, delimiter).some(Boolean));
      const hasHeader = headerAt !== -1 && cellsOf(before[headerAt] ?? '', delimiter).length >= cells.length;
      const first = hasHeader ? headerAt : at;
      return { dialect: dialectOf(lines[first] ?? '', delimiter, first), hasHeader };
    }
  throw new UsageError(
    'line 1 is neither BEGIN:VCALENDAR nor a header of CSV, such as date,until,open,note, and no date follows',
  );
}

function cellsOf(line: string, delimiter: string): string[] {
  const outsideQuotes = new RegExp(`[${delimiter}](?<=^[^"]*(?:"[^"]*"[^"]*)*)`);
  return line.split(outsideQuotes).map((cell) => cell.replaceAll('"', '').trim());
}

/** Returns the name of the column for each role that the table has. Throws UsageError. */
export function rolesOf(names: readonly string[], rows: readonly CsvRow[], given: GivenRoles): Map<Role, string> {
  const roles = new Map<Role, string>();
  for (const [name, role] of given) {
    if (role === 'ignore' || !names.includes(name)) continue;
    if (roles.has(role)) throw new UsageError(`--column gives two columns the role ${role}`);
    roles.set(role, name);
  }
  const free = (): string[] => names.filter((name) => !given.has(name) && ![...roles.values()].includes(name));
  const valuesOf = (name: string): string[] => {
    const at = names.indexOf(name);
    return rows.map(({ cells }) => cells[at]?.trim() ?? '').filter(Boolean);
  };
  const hasFlags = (name: string): boolean => valuesOf(name).some((cell) => parseFlag(cell) !== undefined);
  for (const [role, known] of Object.entries(columnNames) as [Role, string[]][]) {
    const name = known
      .flatMap((each) => free().filter((column) => plainName(column) === each))
      .find((column) => column !== 'holiday' || hasFlags(column) === (role === 'closed'));
    if (name !== undefined && !roles.has(role)) roles.set(role, name);
  }
  if (!roles.has('date')) {
    const dated = free().filter((name) => valuesOf(name).some(isDate));
    if (dated[0] === undefined || dated.length > 1)
      throw new UsageError(
        `line 1 begins a table with dates in ${dated.length > 1 ? `the columns ${dated.map(quoted).join(', ')}` : 'no other column'}; name that of the first day with --column NAME=date`,
      );
    roles.set('date', dated[0]);
  }
  if (roles.has('end') && roles.has('until'))
    throw new UsageError('line 1 begins a table with two ends; leave one out with --column NAME=ignore');
  const isText = (name: string): boolean => valuesOf(name).some((cell) => /\p{L}{2}/u.test(cell) && !isDate(cell));
  const texts = free().filter((name) => !isScopeName(name) && isText(name) && !hasFlags(name));
  const note = roles.get('note') ?? texts.find(isLabelName) ?? (texts.length === 1 ? texts[0] : undefined);
  return note === undefined ? roles : roles.set('note', note);
}
