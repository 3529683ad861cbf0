import { isUtf8 } from 'node:buffer';

/** The error for a text whose encoding is uncertain. */
export class UnknownEncoding extends Error {
  constructor(line: number, isWide: boolean) {
    const why = isWide ? 'has NUL bytes, as UTF-16 without a byte-order mark has' : 'is not UTF-8';
    super(`line ${line} ${why}; save the text as UTF-8`);
  }
}

/** The byte-order marks that are read, with the names of their encodings. */
const marks: readonly (readonly [mark: Buffer, encoding: string])[] = [
  [Buffer.from([0xef, 0xbb, 0xbf]), 'utf-8'],
  [Buffer.from([0xff, 0xfe]), 'utf-16le'],
  [Buffer.from([0xfe, 0xff]), 'utf-16be'],
];
const maxMarkBytes = 3;

/** Decodes a text file: UTF-8 with or without a byte-order mark, or UTF-16 with one. Throws UnknownEncoding. */
export function readText(bytes: Buffer): string {
  const marked = markOf(bytes);
  if (marked !== undefined && marked.encoding !== 'utf-8') return new TextDecoder(marked.encoding).decode(bytes);
  const content = marked === undefined ? bytes : bytes.subarray(marked.length);
  if (isUtf8(content) && !content.includes(0)) return content.toString('utf8');
  for (let [from, line] = [0, 1]; ; line++) {
    const end = content.indexOf('\n', from);
    readLine(content.subarray(from, end === -1 ? undefined : end), line);
    from = end + 1;
  }
}

/** Decodes a line of UTF-8. Throws UnknownEncoding. */
export function readLine(bytes: Buffer, number: number): string {
  if (!isUtf8(bytes)) throw new UnknownEncoding(number, false);
  const text = bytes.toString('utf8');
  if (text.includes('\0')) throw new UnknownEncoding(number, true);
  return text;
}

/** The bytes of a text without its byte-order mark; UTF-16 becomes UTF-8. */
export async function* withoutMark(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let first: Buffer | undefined = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  const begin = (bytes: Buffer): Buffer => {
    const marked = markOf(bytes);
    if (marked !== undefined && marked.encoding !== 'utf-8') decoder = new TextDecoder(marked.encoding);
    return decode(marked === undefined || decoder !== undefined ? bytes : bytes.subarray(marked.length));
  };
  const decode = (bytes: Buffer): Buffer =>
    decoder === undefined ? bytes : Buffer.from(decoder.decode(bytes, { stream: true }));
  for await (const chunk of chunks) {
    if (first === undefined) yield decode(chunk);
    else {
      first = Buffer.concat([first, chunk]);
      if (first.length < maxMarkBytes) continue;
      yield begin(first);
      first = undefined;
    }
  }
  if (first !== undefined) yield begin(first);
}

function markOf(bytes: Buffer): { encoding: string; length: number } | undefined {
  const [mark, encoding] = marks.find(([each]) => bytes.subarray(0, each.length).equals(each)) ?? [];
  return mark === undefined || encoding === undefined ? undefined : { encoding, length: mark.length };
}
