import { isEmptyValue } from '../grpc/empty-value.ts';
import { mapFields } from '../job/given-fields.ts';

/** Maximum length of a value in the audit. */
export const maxAuditValueCharacters = 16_000;

/**
 * The content of a message as JSON without secrets: payloads and signals by their size, parameters and headers by their names, no
 * passwords. Fields without a value are left out.
 */
export function auditValue(message: object): string {
  const shown = redactedValue(message);
  if (Object.keys(shown).length === 0) return '';
  const text = JSON.stringify(shown);
  return text.length <= maxAuditValueCharacters ? text : JSON.stringify({ omitted: `${text.length} characters` });
}

function redactedValue(message: object): object {
  return Object.fromEntries(
    Object.entries(message).flatMap(([name, value]: [string, unknown]) => {
      const isSecret = name.endsWith('password') && value !== '';
      const content = name === 'value' && typeof value === 'string' ? new TextEncoder().encode(value) : value;
      const shown = isSecret ? 'hidden' : mapFields.has(name) ? Object.keys(value ?? {}) : show(content);
      // `_name` says that an optional field is given, though it may be 0.
      return name.startsWith('_') || (isEmptyValue(shown) && !(`_${name}` in message)) ? [] : [[name, shown]];
    }),
  );
}

function show(value: unknown): unknown {
  if (value instanceof Uint8Array) return value.length === 0 ? '' : `${value.length} bytes`;
  if (Array.isArray(value)) return value.map(show);
  return typeof value === 'object' && value !== null ? redactedValue(value) : value;
}
