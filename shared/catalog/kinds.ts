import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';
import { alertRule } from './alert-rule.ts';
import { calendar } from './calendar.ts';
import { channel } from './channel.ts';
import { failureHandler } from './failure-handler.ts';
import type { CatalogKind, KindName, ValueOf } from './kind.ts';
import { silence } from './silence.ts';

/** A row for each kind, so that a new field of CatalogValue does not compile without one. Referred kinds come first. */
const rows: { readonly [Name in KindName]: CatalogKind<ValueOf<Name>> } = {
  calendar,
  channel,
  alert: alertRule,
  silence,
  handler: failureHandler,
};

/** A row for code that treats all kinds alike. */
export type NamedKind = CatalogKind & { name: KindName };

export const catalogKinds = Object.entries(rows).map(([name, row]) => ({ ...row, name })) as unknown as NamedKind[];

/** Returns the groups of an entry, as patterns. Undefined if its kind belongs to the cluster. */
export function groupsOfEntry({ groupField }: NamedKind, value: Record<string, unknown>): string[] | undefined {
  if (groupField === undefined) return undefined;
  const groups = [value[groupField] || []].flat() as string[];
  return groups.length === 0 ? ['*'] : groups;
}

/** Returns the row of a kind. Throws INVALID_ARGUMENT. */
export function kindNamed(name: string): NamedKind {
  const kind = catalogKinds.find((each) => each.name === name);
  if (kind !== undefined) return kind;
  const known = catalogKinds.map((each) => each.name).join(', ');
  throw new LtsError('INVALID_ARGUMENT', `the catalog has no kind ${quoted(name)}; it has ${known}`);
}
