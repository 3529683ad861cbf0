import { csvLine } from '../../../shared/text/csv.ts';
import { type Method, type Request, type Response } from './state/calls.ts';
import { call } from './state/call.ts';
import { t } from './texts/texts.ts';
import { errorText } from './components/dialog.tsx';
import { notify } from './components/notice.tsx';

/** Maximum number of rows in a file. */
const maxRows = 100_000;
const pageRows = 1_000;

/** One column: its heading, and the cell of an item. */
export type CsvColumn<T> = readonly [heading: string, cell: (item: T) => string | number | undefined];

interface List<M extends Method, T> {
  /** File name without the extension. */
  name: string;
  method: M;
  request: Request<M>;
  itemsOf: (page: Response<M>) => readonly T[] | undefined;
  columns: readonly CsvColumn<T>[];
}

/** Reads a whole list, newest entry first, and saves it as CSV. Shows the outcome as a notification. */
export function saveCsv<M extends Method, T>(list: List<M, T>): void {
  save(list).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
}

async function save<M extends Method, T>({ name, method, request, itemsOf, columns }: List<M, T>): Promise<void> {
  notify({ text: t.readsForCsv });
  const lines = [csvLine(columns.map(([heading]) => heading))];
  let token = '';
  do {
    const page = await call(method, { ...request, page_size: pageRows, page_token: token });
    for (const item of itemsOf(page) ?? []) lines.push(csvLine(columns.map(([, cell]) => cell(item) ?? '')));
    token = (page as { next_page_token?: string }).next_page_token ?? '';
  } while (token !== '' && lines.length <= maxRows);
  // Without the byte order mark, Excel does not read the file as UTF-8.
  const file = new Blob(['\uFEFF', ...lines.slice(0, maxRows + 1)], { type: 'text/csv' });
  const link = document.createElement('a');
  link.href = URL.createObjectURL(file);
  link.download = `${name}.csv`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  notify({ text: t.savedCsv(Math.min(lines.length - 1, maxRows), token !== '' || lines.length > maxRows + 1) });
}

/** Formats a time in UTC for spreadsheets. Empty for 0. */
export function csvTime(ms: unknown): string {
  const at = Number(ms ?? 0);
  return at === 0 ? '' : new Date(at).toISOString().replace('T', ' ').replace('Z', '');
}

/** The column that names the zone of the times. A mark in the times themselves would keep spreadsheets from reading them. */
export const csvZone: CsvColumn<unknown> = ['time_zone', () => 'UTC'];
