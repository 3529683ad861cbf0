import { maxRecordBytes } from '../../../job-input/lines.ts';
import { UsageError } from '../../../usage-error.ts';

/** A token of MySQL's SQL. `bytes` include its quotes or comment marks, and are a view of the chunk that was read. */
export interface SqlToken {
  kind: 'word' | 'name' | 'string' | 'comment' | 'mark';
  bytes: Buffer;
  line: number;
  /** Whether it is too long to keep, so that `bytes` may lack its middle. */
  isTooLong: boolean;
}

const [newline, space, backslash, backtick, dash, slash, star, hash] = Buffer.from('\n \\`-/*#');
const quotes: ReadonlySet<number | undefined> = new Set(Buffer.from('\'"'));
const wordBytes = Array.from({ length: 256 }, (_, byte) => byte > 127 || /[\w$]/.test(String.fromCharCode(byte)));

/** Splits a dump into tokens. It works on bytes, because dumps hold blobs unencoded. Keeps only the unfinished token. */
export class SqlTokenizer {
  readonly #file: string;
  readonly #take: (token: SqlToken) => void;
  #rest: Buffer = Buffer.alloc(0);
  /** Chunks that wait until they are as long as the unfinished token, so that it is not scanned for each of them. */
  #chunks: Buffer[] = [];
  #chunkBytes = 0;
  /** Number of lines in the dropped middle of the unfinished token. Undefined if nothing was dropped. */
  #droppedLines: number | undefined;
  #line = 1;

  constructor(file: string, take: (token: SqlToken) => void) {
    this.#file = file;
    this.#take = take;
  }

  write(chunk: Buffer): void {
    this.#chunks.push(chunk);
    if ((this.#chunkBytes += chunk.length) >= Math.min(this.#rest.length, maxRecordBytes / 8)) this.#scan();
  }

  #scan(): void {
    const bytes = Buffer.concat([this.#rest, ...this.#chunks]);
    [this.#chunks, this.#chunkBytes] = [[], 0];
    let at = 0;
    while (at < bytes.length) {
      const byte = bytes[at] ?? 0;
      if (byte <= (space ?? 0)) {
        if (byte === newline) this.#line++;
        at++;
        continue;
      }
      const [kind, end] = tokenAt(bytes, at);
      // The next chunk may continue a token that reaches the end of this one.
      if (end === -1 || end >= bytes.length) break;
      const isTooLong = this.#droppedLines !== undefined || end - at > maxRecordBytes;
      this.#take({ kind, bytes: bytes.subarray(at, end), line: this.#line, isTooLong });
      this.#line += this.#droppedLines ?? 0;
      this.#droppedLines = undefined;
      for (; at < end; at++) if (bytes[at] === newline) this.#line++;
    }
    this.#rest = bytes.subarray(at);
    if (this.#rest.length > maxRecordBytes || this.#droppedLines !== undefined) this.#dropMiddle();
  }

  /** Keeps only the start of the unfinished token, and those last bytes whose meaning depends on the next ones. */
  #dropMiddle(): void {
    const rest = this.#rest;
    const [first] = rest;
    const isQuoted = quotes.has(first) || first === backtick;
    const head = isQuoted ? 1 : 2;
    let at = head;
    while (at < rest.length - 2)
      at += isQuoted && (rest[at] === first || (rest[at] === backslash && first !== backtick)) ? 2 : 1;
    this.#droppedLines ??= 0;
    for (let each = head; each < at; each++) if (rest[each] === newline) this.#droppedLines++;
    this.#rest = Buffer.concat([rest.subarray(0, head), rest.subarray(at)]);
  }

  /** Throws UsageError if the dump ends within a token. */
  end(): void {
    this.#chunks.push(Buffer.from('\n\n'));
    this.#scan();
    if (this.#rest.length > 0) throw cutOff(this.#file, this.#line);
  }
}

export function cutOff(file: string, line: number): UsageError {
  return new UsageError(`${file} is cut off at line ${line}; make the dump again, so that no job is missing`);
}

/** Returns the kind and the end of the token that begins here. The end is -1 if the bytes do not have it. */
function tokenAt(bytes: Buffer, at: number): [kind: SqlToken['kind'], end: number] {
  const [first, second] = [bytes[at], bytes[at + 1]];
  if (quotes.has(first)) return ['string', quotedEnd(bytes, at)];
  if (first === backtick) return ['name', quotedEnd(bytes, at)];
  if (first === hash || (first === dash && second === dash)) return ['comment', bytes.indexOf('\n', at)];
  if (first === slash && second === star) {
    const end = bytes.indexOf('*/', at + 2);
    return ['comment', end === -1 ? end : end + 2];
  }
  let end = at;
  while (end < bytes.length && wordBytes[bytes[end] ?? 0]) end++;
  return end === at ? ['mark', at + 1] : ['word', end];
}

function quotedEnd(bytes: Buffer, from: number): number {
  const quote = bytes[from];
  for (let at = from + 1; at < bytes.length; at++) {
    if (bytes[at] === backslash && quote !== backtick) at++;
    else if (bytes[at] === quote && bytes[++at] !== quote) return at;
  }
  return -1;
}

const escapes: Readonly<Record<string, string>> = {
  0: '\0',
  b: '\b',
  n: '\n',
  r: '\r',
  t: '\t',
  Z: '\x1a',
  '%': '\\%',
  _: '\\_',
};

/** Returns the content of a string. */
export function unquoted({ bytes }: SqlToken): Buffer {
  const text = bytes.toString('latin1', 1, bytes.length - 1);
  const escape = bytes.toString('latin1', 0, 1) === '"' ? /\\.|""/gs : /\\.|''/gs;
  return Buffer.from(
    text.replaceAll(escape, ([, char = '']) => escapes[char] ?? char),
    'latin1',
  );
}
