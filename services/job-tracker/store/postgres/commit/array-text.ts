/** An array of texts in the form of the server. The driver's own conversion costs several times as much. */
export function arrayText(items: Iterable<string>): string {
  return `{${Array.from(items, (item) => `"${item.replaceAll(/["\\]/g, '\\$&')}"`).join(',')}}`;
}

/** An array of numbers in the form of the server. */
export function numbersText(numbers: readonly number[]): string {
  return `{${numbers.join(',')}}`;
}
