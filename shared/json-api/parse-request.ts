import { LtsError } from '../errors/lts-error.ts';
import { parseExactly } from '../text/exact-json.ts';

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},:]|[^\s"[\]{},:]+/g;

/**
 * Parses the body of a request. The value of each member `payload_json` stays JSON text, because JavaScript would sort
 * its numeric keys and turn 1.0 into 1. Throws INVALID_ARGUMENT.
 */
export function parseRequest(text: string): unknown {
  try {
    const parsed: unknown = JSON.parse(text === '' ? '{}' : text);
    // An escape of an ASCII letter can hide a name.
    return /payload_json|equals|\\u00[5-7]/.test(text) ? parseExactly(withQuotedPayloads(text)) : parsed;
  } catch (error) {
    throw new LtsError('INVALID_ARGUMENT', 'the request is not JSON', { cause: error });
  }
}

/** Rewrites valid JSON without white space and needless escapes, and with each payload as a string. */
function withQuotedPayloads(json: string): string {
  const written: string[] = [];
  let [payloadFrom, depth] = [-1, 0];
  for (const [each] of json.matchAll(token)) {
    written.push(each.includes('\\') ? JSON.stringify(JSON.parse(each)) : each);
    if (payloadFrom < 0) {
      if (each === ':' && written.at(-2) === '"payload_json"') payloadFrom = written.length;
      continue;
    }
    if (each === '{' || each === '[') depth++;
    if (each === '}' || each === ']') depth--;
    if (depth > 0) continue;
    const payload = written.splice(payloadFrom).join('');
    written.push(JSON.stringify(payload));
    payloadFrom = -1;
  }
  return written.join('');
}
