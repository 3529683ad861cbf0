import { messageOf } from '../../../shared/errors/lts-error.ts';
import { lossyKindOf } from '../../../shared/text/plain-json.ts';
import { toPlain } from './json-text.ts';

const maxNamedMembers = 5;

/**
 * Returns as much of a result as JSON can hold, or '' for nothing. Nothing is kept of a circular value: that is mostly a
 * connection or a reply with its request, which may hold credentials.
 *
 * @param warn called once if anything is dropped or converted, with a text that names no values
 */
export function resultJson(result: unknown, warn: (text: string) => void): string {
  const changes = new Set<string>();
  function replace(this: Record<string, unknown>, name: string, value: unknown): unknown {
    const plain = toPlain(name, value);
    const kind = Buffer.isBuffer(this[name]) ? 'a Buffer' : (emptiedKindOf(plain) ?? lossyKindOf(this[name], value));
    if (kind !== undefined && changes.size <= maxNamedMembers)
      changes.add(changes.size === maxNamedMembers ? 'and more' : `${kind}${name && ` in ${name}`}`);
    return plain;
  }
  try {
    const json = JSON.stringify(result, replace) ?? '';
    if (changes.size > 0) warn(`the result is stored as JSON, which drops or converts ${[...changes].join(', ')}`);
    return json;
  } catch (error) {
    const cause = messageOf(error).replaceAll(/\s+/g, ' ');
    warn(`the whole result is dropped, because it is not JSON; return only the data that you need: ${cause}`);
    return '';
  }
}

/** Names an instance that becomes `{}`, because it has only getters or private fields. */
function emptiedKindOf(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  const type = (value.constructor as { name?: string } | undefined)?.name ?? 'Object';
  return type !== 'Object' && Object.keys(value).length === 0 ? `all members of a ${type}` : undefined;
}
