import type { ZodType } from 'zod';

/** Parses the JSON of a document. Data from the registry is untrusted: returns undefined if it does not fit the schema. */
export function parseDocument<T>(data: Uint8Array, schema: ZodType<T>): T | undefined {
  try {
    return schema.parse(JSON.parse(Buffer.from(data).toString('utf8')));
  } catch {
    return undefined;
  }
}
