import stringWidth from 'string-width';

/** Rows for people: a heading per column, texts and numbers in the cells. */
export interface Rows {
  head: string[];
  rows: (string | number)[][];
}

/** A column of a list: its heading, and its cell for an item; a rare one is left out when nothing of the first page has it. */
export type Column<T> = readonly [heading: string, cell: (item: T) => string | number, rare?: 'rare'];

/** Rows in columns without borders. */
export function formatRows({ head, rows }: Rows): string {
  return formatLines([head, ...rows], []);
}

/** Formats one line per row. `widths` come from earlier rows and grow with wider cells. */
export function formatLines(rows: readonly (string | number)[][], widths: number[]): string {
  const shown = rows.map((row) => row.map(toCell));
  for (const row of shown) for (const [i, { width }] of row.entries()) widths[i] = Math.max(widths[i] ?? 0, width);
  return shown
    .map((row) =>
      row
        .map(({ text, width }, i) => text.padEnd(text.length + (widths[i] ?? 0) - width))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** A longer cell fits no terminal, and measuring a result of 64 KiB takes a second. */
const maxMeasured = 1_000;

/** A cell is one line: the first of a text that has more, such as a stack. */
function toCell(value: string | number): { text: string; width: number } {
  const [first = '', ...more] = String(value).trimEnd().split(/\r?\n/);
  const text = more.length > 0 ? `${first} …` : first;
  return { text, width: text.length > maxMeasured ? text.length : stringWidth(text) };
}
