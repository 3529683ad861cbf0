import type { IncomingMessage } from 'node:http';
import { pipeline, type Transform } from 'node:stream';
import { createBrotliDecompress, createInflateRaw, createUnzip } from 'node:zlib';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { DoNotRetry } from '../run/outcome.ts';
import { maxKeptCharacters } from './cut-result.ts';

/** Maximum decompressed size. A few kilobytes can unpack to gigabytes, which would keep the worker busy. */
const maxUnpackedBytes = 256 * 1024 * 1024;
/** Error codes of zlib and Brotli for corrupt data, as opposed to truncated data. */
const corruptDataCode = /^(?:Z_DATA_ERROR|Z_NEED_DICT|ERR__ERROR_FORMAT_)/;

/** The body of a response as text. */
export interface ResponseBody {
  /** The body, or its beginning. */
  text: string;
  isCut: boolean;
  /** Size of the whole decompressed body. */
  bytes: number;
  /** Whether the expected text occurs anywhere in the body. */
  hasExpected: boolean;
}

/** Reads a body to its end, in little memory. Rejects if it breaks off, and with DoNotRetry if it cannot be unpacked. */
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
  const { statusCode: status = 0, headers } = response;
  const chunks = response[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer>;
  const first = await chunks.next();
  // The response to HEAD names an encoding, and has no body.
  if (first.done === true) return;
  const packed = (async function* (): AsyncGenerator<Buffer> {
    yield first.value;
    yield* chunks;
  })();
  const unpacker = unpackerOf(headers['content-encoding']?.toLowerCase() ?? '', first.value[0] ?? 0);
  if (unpacker === undefined) return yield* packed;
  let bytes = 0;
  // An error in either stream ends the loop below.
  pipeline(packed, unpacker, () => undefined);
  try {
    for await (const chunk of unpacker as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxUnpackedBytes)
        throw new DoNotRetry(`the response (status ${status}) unpacks to more than 256 MiB`);
      yield chunk;
    }
  } catch (error) {
    // The server has done its work, so a retry would repeat it.
    if (status < 300 && corruptDataCode.test((error as NodeJS.ErrnoException).code ?? ''))
      throw new DoNotRetry(`the response (status ${status}) cannot be unpacked: ${messageOf(error)}`);
    throw error;
  }
}

/**
 * Returns the decompressor, or undefined if the body is not compressed. Some servers claim gzip for plain text, or send
 * deflate without its zlib header.
 */
function unpackerOf(encoding: string, firstByte: number): Transform | undefined {
  const isGzip = firstByte === 0x1f;
  const isZlib = (firstByte & 0x0f) === 8;
  if (encoding === 'br') return createBrotliDecompress();
  if (encoding === 'deflate') return isGzip || isZlib ? createUnzip() : createInflateRaw();
  return isGzip && (encoding === 'gzip' || encoding === 'x-gzip') ? createUnzip() : undefined;
}
