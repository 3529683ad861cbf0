import type { IncomingMessage } from 'node:http';
import { pipeline, type Transform } from 'node:stream';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { DoNotRetry } from '../run/outcome.js';
import { maxKeptCharacters } from './cut-result.js';

/** A few kilobytes can unpack to gigabytes, which would keep the worker busy. */
const maxUnpackedBytes = 256 * 1024 * 1024;

const unpackers = new Map<string, () => Transform>([
  ['gzip', createUnzip],
  ['x-gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
]);

/** The body of a response as text. */
export interface ResponseBody {
  /** All of it, or its beginning. */
  text: string;
  isCut: boolean;
  /** Size of all of it, unpacked. */
  bytes: number;
  /** Whether the expected text stands anywhere in it. */
  hasExpected: boolean;
}

/** Reads a body to its end, in little memory. Rejects if it breaks off, and with DoNotRetry if it unpacks to too much. */
export async function readBody(response: IncomingMessage, expected: string): Promise<ResponseBody> {
  const decoder = decoderOf(response.headers['content-type'] ?? '');
  const body: ResponseBody = { text: '', isCut: false, bytes: 0, hasExpected: expected === '' };
  let tail = '';
  const take = (piece: string): void => {
    const room = maxKeptCharacters - body.text.length;
    body.text += piece.slice(0, room);
    body.isCut ||= piece.length > room;
    if (body.hasExpected) return;
    const searched = tail + piece;
    body.hasExpected = searched.includes(expected);
    tail = searched.slice(-expected.length);
  };
  for await (const chunk of unpacked(response)) {
    body.bytes += chunk.length;
    if (!body.isCut || !body.hasExpected) take(decoder.decode(chunk, { stream: true }));
  }
  take(decoder.decode());
  return body;
}

function decoderOf(contentType: string): InstanceType<typeof TextDecoder> {
  try {
    return new TextDecoder(/charset="?([\w-]+)/i.exec(contentType)?.[1] ?? 'utf-8');
  } catch {
    return new TextDecoder();
  }
}

async function* unpacked(response: IncomingMessage): AsyncGenerator<Buffer> {
  const unpacker = unpackers.get(response.headers['content-encoding']?.toLowerCase() ?? '')?.();
  if (unpacker === undefined) return yield* response as AsyncIterable<Buffer>;
  let packedBytes = 0;
  let bytes = 0;
  // A fault of either stream ends the loop below.
  pipeline(response, unpacker, () => undefined);
  response.on('data', (chunk: Buffer) => (packedBytes += chunk.length));
  try {
    for await (const chunk of unpacker as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxUnpackedBytes)
        throw new DoNotRetry(`the response (status ${response.statusCode}) unpacks to more than 256 MiB`);
      yield chunk;
    }
  } catch (error) {
    // The response to HEAD names an encoding, and has no body.
    if (packedBytes > 0 || !response.complete) throw error;
  }
}
