import { createReadStream, createWriteStream, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { readLine, UnknownEncoding, withoutMark } from '../../../shared/text/read-text.ts';
import { exitCodes } from '../exit-codes.ts';
import { UsageError } from '../usage-error.ts';

/** Maximum size of a record. No job that can be sent is longer. */
export const maxRecordBytes = 16 * 1024 * 1024;
const newline = 0x0a;

/** A line of a file, counted from 1. */
export interface Line {
  number: number;
  text: string;
}

/** Streams the non-empty lines of a file of any size. Throws UsageError. */
export async function* linesOf(path: string): AsyncGenerator<Line> {
  for await (const line of allLinesOf(path)) if (line.text.trim() !== '') yield line;
}

/** Streams all lines of a file, including empty ones. */
export async function* allLinesOf(path: string): AsyncGenerator<Line> {
  let number = 1;
  let begun: Buffer[] = [];
  let bytes = 0;
  const take = (end: Buffer): Line => {
    const text = readOrRefuse(Buffer.concat([...begun, end]), number);
    begun = [];
    bytes = 0;
    return { number: number++, text };
  };
  for await (const chunk of readChunks(path)) {
    let from = 0;
    for (let to = chunk.indexOf(newline); to !== -1; to = chunk.indexOf(newline, from)) {
      yield take(chunk.subarray(from, to));
      from = to + 1;
    }
    begun.push(chunk.subarray(from));
    bytes += chunk.length - from;
    if (bytes > maxRecordBytes)
      throw new UsageError(`line ${number} is longer than ${maxRecordBytes / 1024 / 1024} MiB`);
  }
  if (bytes > 0) yield take(Buffer.alloc(0));
}

/** Streams the text of a file in chunks, for formats that are not line-based. Throws UsageError. */
export async function* chunksOf(path: string): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  try {
    for await (const chunk of readChunks(path)) yield decoder.decode(chunk, { stream: true });
    yield decoder.decode();
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    // Read again by lines, which throws an error with the line number.
    for await (const _line of allLinesOf(path));
    throw new UsageError(`${path} is not UTF-8; save it as UTF-8`);
  }
}

function readOrRefuse(bytes: Buffer, number: number): string {
  try {
    return readLine(bytes, number);
  } catch (error) {
    throw error instanceof UnknownEncoding ? new UsageError(error.message) : error;
  }
}

/** Streams the bytes of a file without a byte-order mark; UTF-16 becomes UTF-8. Throws UsageError. */
export async function* readChunks(path: string): AsyncGenerator<Buffer> {
  try {
    yield* withoutMark(createReadStream(path) as AsyncIterable<Buffer>);
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${messageOf(error)}`);
  }
}

/**
 * Returns a path that can be read twice. A pipe, such as standard input (`-`), is copied to a temporary file. So is
 * `converted`, which replaces the content. Throws UsageError.
 */
export async function rereadable(file: string, converted?: string): Promise<{ path: string } & Disposable> {
  if (converted === undefined && file !== '-' && statSync(file, { throwIfNoEntry: false })?.isFIFO() !== true)
    return { path: file, [Symbol.dispose]: () => undefined };
  const folder = mkdtempSync(join(tmpdir(), 'lts-input-'));
  // Ctrl+C must not leave the copy behind. If another SIGINT handler exists, its owner removes the copy later.
  const interrupt = (): void => {
    if (process.listenerCount('SIGINT') === 1) process.exit(exitCodes.interrupted.code);
  };
  const remove = (): void => {
    rmSync(folder, { recursive: true, force: true });
    process.off('SIGINT', interrupt).off('exit', remove);
  };
  process.on('SIGINT', interrupt).on('exit', remove);
  const path = join(folder, 'input');
  try {
    if (converted !== undefined) writeFileSync(path, converted, { mode: 0o600 });
    else
      await pipeline(file === '-' ? process.stdin : createReadStream(file), createWriteStream(path, { mode: 0o600 }));
    return { path, [Symbol.dispose]: remove };
  } catch (error) {
    remove();
    throw new UsageError(`cannot read ${file === '-' ? 'standard input' : file}: ${messageOf(error)}`);
  }
}
