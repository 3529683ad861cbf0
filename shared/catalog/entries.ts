/** Checks and views of catalog entries of any kind. */
import { isDeepStrictEqual } from 'node:util';
import { typesOf } from '../grpc/contract.ts';
import type { CatalogValue__Output } from '../grpc/generated/lts/v1/CatalogValue.ts';
import { checkFields, refuse, type Values } from '../job/field-checks.ts';
import { hiddenValue } from '../job/hidden-value.ts';
import { entryNameCheck } from './field-checks.ts';
import { kindNamed, type NamedKind } from './kinds.ts';
import type { Type } from 'protobufjs';

const maxEntryBytes = 256 * 1024;

/** Returns the message type of a kind. */
export function messageOfKind({ name }: NamedKind): Type {
  const holder = typesOf('CatalogService/PutCatalogEntry').request.fields['value']?.resolvedType as Type;
  return holder.fields[name]?.resolvedType as Type;
}

/** Returns a value with all fields of its kind. */
export function withDefaults(kind: NamedKind, value: Values): Values {
  const type = messageOfKind(kind);
  return type.toObject(type.fromObject(value), { longs: Number, enums: String, defaults: true });
}

/** Returns the kind and the fields of a value of the contract. Throws INVALID_ARGUMENT. */
export function unpacked(value: CatalogValue__Output | null): { kind: NamedKind; value: Values } {
  const kind = kindNamed(value?.kind ?? '');
  return { kind, value: { ...value?.[kind.name] } };
}

/** Checks an entry, and returns its value with all fields. Throws INVALID_ARGUMENT or CRON_INVALID. */
export function checkedEntry(kind: NamedKind, name: unknown, { _undoes, _max_retry_times, ...given }: Values): Values {
  entryNameCheck(name, 'name');
  const value = withDefaults(kind, checkFields(given, kind.fields, ''));
  checkFields(value, kind.fields, '');
  kind.check?.(value);
  const bytes = Buffer.byteLength(JSON.stringify(value));
  if (bytes > maxEntryBytes) refuse('the entry', `${bytes} bytes long`, 'at most 256 KiB');
  return value;
}

/** Converts a text, or each value of a map. */
function mapTexts(value: unknown, convert: (text: string, name?: string) => unknown): unknown {
  if (typeof value !== 'object' || value === null) return convert(value as string);
  return Object.fromEntries(Object.entries(value).map(([name, text]) => [name, convert(text as string, name)]));
}

/** Returns a value as callers and the audit see it. */
export function withSecretsHidden({ hidden = {} }: NamedKind, value: Values): Values {
  const shown = Object.entries(hidden).map(([field, hide]) => [
    field,
    mapTexts(value[field], (text) => text && hide?.(text)),
  ]);
  return { ...value, ...Object.fromEntries(shown) };
}

/** Returns a request of CatalogService as the audit may show it. */
export function withValueHidden(request: Values): Values {
  const given = request['value'] as CatalogValue__Output | null | undefined;
  if (given?.kind === undefined) return request;
  const { kind, value } = unpacked(given);
  return { ...request, value: { [kind.name]: withSecretsHidden(kind, value) } };
}

/** Replaces the hidden forms in a new value by the stored secrets. Throws INVALID_ARGUMENT if there is none. */
export function withSecretsKept(kind: NamedKind, value: Values, stored: Values | undefined): Values {
  const shown = stored && withSecretsHidden(kind, stored);
  const kept = Object.keys(kind.hidden ?? {}).map((field) => {
    const keep = (text: string, name?: string): unknown => {
      const of = (entry?: Values): unknown =>
        name === undefined ? entry?.[field] : (entry?.[field] as Values | undefined)?.[name];
      if (typeof text !== 'string' || !text.includes(hiddenValue)) return text;
      if (of(shown) === text) return of(stored);
      return refuse(field, hiddenValue, 'there is no such stored value to keep; give the real one');
    };
    return [field, mapTexts(value[field], keep)];
  });
  return { ...value, ...Object.fromEntries(kept) };
}

/** Returns the fields in which two values differ. */
export function changedFields(before: Values, after: Values): string[] {
  return Object.keys({ ...after, ...before }).filter((field) => !isDeepStrictEqual(before[field], after[field]));
}

/** Returns the entries that a value names. */
export function referencesOf({ refersTo = {} }: NamedKind, value: Values): { kind: string; name: string }[] {
  return Object.entries(refersTo).flatMap(([field, kind = '']) =>
    [(value[field] ?? []) as string | string[]].flat().flatMap((name) => (name === '' ? [] : [{ kind, name }])),
  );
}
