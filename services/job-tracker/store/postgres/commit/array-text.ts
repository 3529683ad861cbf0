/** An array of texts in the form of the server. The driver's own conversion costs several times as much. */
export class ArrayText {
  readonly #items: string[] = [];

  static of(items: Iterable<string>): string {
    const array = new ArrayText();
    for (const item of items) array.add(item);
    return array.text();
  }

  add(item: string): void {
    this.#items.push(escapedCharacters.test(item) ? item.replaceAll('\\', '\\\\').replaceAll('"', '\\"') : item);
  }

  text(): string {
    return this.#items.length === 0 ? '{}' : `{"${this.#items.join('","')}"}`;
  }
}

const escapedCharacters = /["\\]/;

/** An array of numbers in the form of the server. */
export function numbersText(numbers: readonly number[]): string {
  return `{${numbers.join(',')}}`;
}
