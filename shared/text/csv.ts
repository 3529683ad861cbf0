/** The prefixes that make a spreadsheet run a text as a formula. */
const formulaStart = /^[=+\-@\t\r＝＋－＠]/;
const needsQuotes = /[",;\r\n]|^\s|\s$/;

/** Formats a CSV row. Texts that resemble a formula get an apostrophe, so that a spreadsheet keeps them as texts. */
export function csvLine(cells: readonly (string | number)[]): string {
  return `${cells.map(toCell).join(',')}\r\n`;
}

function toCell(value: string | number): string {
  if (typeof value === 'number') return String(value);
  const text = formulaStart.test(value) ? `'${value}` : value;
  return needsQuotes.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
