import { z } from 'zod';

/*
 * The messages between executors of XXL-JOB and their admin. All calls are POST with JSON. Replies have HTTP status
 * 200 and the code 200 or 500 in their body, whatever their content type says.
 *
 *   2.2         a callback has its result in `executeResult`
 *   2.3 to 3.2  the shapes below
 *   3.3         `data` replaces `content` in replies
 *   3.5         /trigger replaces /run, callbacks are wrapped in `callbackList`, `logDateTime` replaces `logDateTim`,
 *               and every call names its app in a header
 *
 * The bridge reads all shapes and sends all spellings. Only the path of a run depends on the version.
 */

export const tokenHeader = 'xxl-job-access-token';
export const appHeader = 'xxl-job-appname';
export const successCode = 200;
export const failureCode = 500;

/**
 * A text of an executor, without colours and other control characters, which a terminal would obey. pyxxl sends the
 * value that the handler has returned, of any type.
 */
const message = z
  .unknown()
  .optional()
  .transform((value) => value ?? '')
  .transform((value) => (typeof value === 'string' ? value : JSON.stringify(value)))
  .transform((text) => text.replaceAll(/[^\P{Cc}\t\n](?:\[[\d;]*m)?/gu, ''));

export const registrationSchema = z.object({
  registryGroup: z.literal('EXECUTOR'),
  registryKey: z.string().max(1_024),
  registryValue: z.string().max(1_024),
});

/** The end of a run, as its executor reports it. */
export interface Callback {
  logId: number;
  code: number;
  message: string;
}

const callback = z.union([
  z
    .object({ logId: z.number(), executeResult: z.object({ code: z.number(), msg: message }) })
    .transform(({ logId, executeResult: { code, msg } }): Callback => ({ logId, code, message: msg })),
  z
    .object({ logId: z.number(), handleCode: z.number(), handleMsg: message })
    .transform(({ logId, handleCode, handleMsg }): Callback => ({ logId, code: handleCode, message: handleMsg })),
]);

/** A batch of callbacks. A malformed one becomes undefined, so that the others still count. */
const callbackList = z.array(callback.optional().catch(undefined)).max(100_000);

export const callbacksSchema = z.union([
  callbackList,
  z.object({ callbackList }).transform((body) => body.callbackList),
]);

export const replySchema = z.union([
  z
    .object({ code: z.number(), msg: message, content: z.unknown().optional(), data: z.unknown().optional() })
    .transform(({ code, msg, content, data }) => ({
      isOk: code === successCode,
      message: msg,
      content: content ?? data,
    })),
  // The library for Go refuses a run in the form of a callback.
  z
    .tuple([callback])
    .transform(([only]) => ({ isOk: only.code === successCode, message: only.message, content: undefined })),
]);

export type Reply = z.infer<typeof replySchema>;

export const logPageSchema = z.object({
  toLineNum: z.number().int().min(0),
  logContent: message,
  isEnd: z.unknown().optional(),
});

/** The work of a run: a handler of the executor, or source code (GLUE). */
export interface Work {
  executorHandler: string;
  executorParams: string;
  glueType: string;
  glueSource: string;
  glueUpdatetime: number;
}

/** Parses JSON by a schema. Undefined if it is no JSON or has another shape. */
export function parseJson<T>(text: string, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.safeParse(parseWithNaN(text)).data;
  } catch {
    return undefined;
  }
}

/** Parses JSON as Python writes it. Its NaN and Infinity become strings. */
function parseWithNaN(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    const quote = (token: string): string => (token.startsWith('"') ? token : `"${token}"`);
    return JSON.parse(text.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|NaN|-?Infinity/g, quote));
  }
}

/** Reads the body of a request or response. Undefined, without reading on, if it has more than `maxBytes`. */
export async function readBody(body: AsyncIterable<Buffer>, maxBytes: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxBytes) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
