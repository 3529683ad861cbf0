import { UsageError } from '../usage-error.ts';

/** Maximum length of a value. No job that can be sent is longer. */
const maxValueLength = 16 * 1024 * 1024;

/** The text of one value, and the line in which it begins. */
interface Value {
  text: string;
  line: number;
}

/**
 * Splits incoming JSON into its values: those of a list, or values that follow each other. So a list may exceed the
 * memory, and errors can name a line. It does not validate the values.
 */
export class ValueSplitter {
  /** Nesting depth of the values: 1 in a list, otherwise 0. */
  #base: 0 | 1 = 0;
  #depth = 0;
  #line = 1;
  /** Whether the list has ended. */
  #hasListEnded = false;
  #inString = false;
  #isEscaped = false;
  /** The unfinished value, with its text from earlier chunks. */
  #unfinished: Value | undefined;

  /** Whether a value has started that the next line may continue. Strings cannot span lines. */
  get isWithinValue(): boolean {
    return this.#unfinished !== undefined && !this.#inString;
  }

  /** Yields the values that end in this chunk. Throws UsageError. */
  *add(piece: string): Generator<Value> {
    let from = 0;
    for (let i = 0; i < piece.length; i++) {
      const character = piece[i] as string;
      if (character === '\n') this.#line++;
      if (this.#inString) {
        if (this.#isEscaped) this.#isEscaped = false;
        else if (character === '\\') this.#isEscaped = true;
        else if (character === '"') this.#inString = false;
        continue;
      }
      if (/\s/.test(character)) continue;
      if (this.#hasListEnded)
        throw new UsageError(`line ${this.#line} follows the end of the list: ${piece.slice(i, i + 80)}`);
      if (this.#depth === this.#base) {
        if (character === '[' && this.#base === 0 && this.#unfinished === undefined) {
          this.#base = this.#depth = 1;
          continue;
        }
        if (character === ',' || character === ']') {
          if (this.#unfinished !== undefined) yield this.#end(piece.slice(from, i));
          this.#hasListEnded = character === ']';
          continue;
        }
      }
      if (this.#unfinished === undefined) {
        this.#unfinished = { text: '', line: this.#line };
        from = i;
      }
      if (character === '"') this.#inString = true;
      else if (character === '{' || character === '[') this.#depth++;
      else if (character === '}' || character === ']') {
        this.#depth = Math.max(this.#base, this.#depth - 1);
        if (this.#depth === this.#base) yield this.#end(piece.slice(from, i + 1));
      }
    }
    if (this.#unfinished === undefined) return;
    this.#unfinished.text += piece.slice(from);
    if (this.#unfinished.text.length > maxValueLength)
      throw new UsageError(
        `the job that begins in line ${this.#unfinished.line} is longer than ${maxValueLength / 1024 / 1024} MiB`,
      );
  }

  /** Checks that the input is complete. Call it after the last chunk. Throws UsageError. */
  end(): void {
    if (this.#unfinished !== undefined)
      throw new UsageError(
        `the job that begins in line ${this.#unfinished.line} does not end: the file may have been cut off`,
      );
    if (this.#base === 1 && !this.#hasListEnded)
      throw new UsageError(`the list does not end in line ${this.#line}: the file may have been cut off`);
  }

  #end(rest: string): Value {
    const { text = '', line = this.#line } = this.#unfinished ?? {};
    this.#unfinished = undefined;
    return { text: text + rest, line };
  }
}
