import { createRequire } from 'node:module';
import type stringWidth from 'string-width';
import { printable } from './printable.ts';

/** A table: column headings and rows of cells. */
export interface Rows {
  head: string[];
  rows: (string | number)[][];
}

/**
 * A column of a list: its heading and its cell for an item. A rare column is omitted if it is empty on the first page.
 * `rareText` is the same, and never in CSV, whose released columns programs rely on.
 */
export type Column<T> = readonly [heading: string, cell: (item: T) => string | number, rare?: 'rare' | 'rareText'];

/** Formats a table without borders. */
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

/**
 * Maximum cell length for which the display width is measured. Longer cells fit no terminal, and 64 KiB take a second.
 */
const maxMeasuredLength = 1_000;

/** Converts a value to a one-line cell. Multi-line text, such as a stack trace, is cut to its first line. */
function toCell(value: string | number): { text: string; width: number } {
  const [first = '', ...more] = String(value).trimEnd().split(/\r?\n/);
  const text = printable(more.length > 0 ? `${first} …` : first);
  return { text, width: text.length > maxMeasuredLength || /^[ -~]*$/.test(text) ? text.length : widthOf(text) };
}

let measure: typeof stringWidth | undefined;

/** Measures a text that is not ASCII. The library is loaded only then, since its patterns take long to compile. */
function widthOf(text: string): number {
  measure ??= (createRequire(import.meta.url)('string-width') as { default: typeof stringWidth }).default;
  return measure(text);
}
