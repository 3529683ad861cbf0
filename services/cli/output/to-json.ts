/** Formats data as all commands print it. */
export function toJson(value: unknown, indent?: number): string {
  return JSON.stringify(value, jsonReplacer, indent);
}

/**
 * JSON replacer. Writes bytes as base64, as protobuf's JSON does, and drops the markers of oneofs and optional fields.
 */
function jsonReplacer(key: string, value: unknown): unknown {
  if (key === `_${String(value)}`) return undefined;
  if (typeof value === 'object' && value !== null && 'type' in value && value.type === 'Buffer' && 'data' in value) {
    return Buffer.from(value.data as number[]).toString('base64');
  }
  return value;
}
