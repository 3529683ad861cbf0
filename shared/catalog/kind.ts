import type { Role } from '../access/roles.ts';
import type { CatalogValue__Output } from '../grpc/generated/lts/v1/CatalogValue.ts';
import type { FieldCheck } from '../job/field-checks.ts';

/** The name of a kind: a field of CatalogValue. */
export type KindName = NonNullable<CatalogValue__Output['kind']>;
export type ValueOf<Name extends KindName> = NonNullable<CatalogValue__Output[Name]>;

/** One kind of the catalog. Permissions, audit, commands, files and the console's list follow from its row. */
export interface CatalogKind<Value = Record<string, unknown>> {
  /** Key of the list in the files of `lts apply`. */
  list: string;
  /** The plural for help texts, such as "alert rules". */
  plural: string;
  /** Maximum number of entries in each namespace, and outside them. */
  maxEntries: number;
  /** The roles of which a caller needs one, in all groups of an entry. */
  read: readonly Role[];
  write: readonly Role[];
  /**
   * The field with the groups of an entry, as patterns; an empty one means all. Without it, entries belong to the
   * cluster: a change needs the role in all groups, and a read in any.
   */
  groupField?: keyof Value & string;
  /**
   * Set if schedules of all groups may use the entries. A change then needs the role for the name of the entry as if it
   * were a group.
   */
  isShared?: true;
  /** The check of each field. */
  fields: Record<keyof Value, FieldCheck>;
  /** Checks the fields together. Throws an LtsError. */
  check?(value: Value): void;
  /** Fields with secrets, each with the function that returns its hidden form, or that of each value of a map. */
  hidden?: Partial<Record<keyof Value, (secret: string) => string>>;
  /** Fields in milliseconds that files and commands write as text. */
  asText?: Partial<Record<keyof Value, 'duration' | 'time'>>;
  /** Fields with the names of entries of another kind. These must exist, and cannot be deleted. */
  refersTo?: Partial<Record<keyof Value, KindName>>;
  /** Checks an entry that one of these fields names. Throws an LtsError. */
  checkReferred?(name: string, referred: Record<string, unknown>): void;
}
