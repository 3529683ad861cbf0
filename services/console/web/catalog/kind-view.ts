/** How a field is shown and typed. `json` is for all values that have no form of their own. */
export type FieldForm = 'text' | 'list' | 'number' | 'duration' | 'time' | 'json' | 'area' | 'flag' | 'pairs' | 'rules';

export interface FieldView {
  name: string;
  form: FieldForm;
  isRequired?: boolean;
  choices?: readonly string[];
  /** The kind whose entries are its choices. */
  refersTo?: string | undefined;
  /** The field applies only while another one has one of these values. */
  needs?: { field: string; values: readonly string[] };
}

/** A kind of the catalog, as the console describes it in the session. */
export interface KindView {
  name: string;
  /** The English plural, such as "alert rules". */
  plural: string;
  fields: readonly FieldView[];
  /** Patterns of the groups whose entries the user may change. */
  writableGroups: readonly string[];
}

/** The fields of an entry in their JSON form, without those that have default values. */
export type Values = Readonly<Record<string, unknown>>;

/** A stored entry. */
export interface Entry {
  name: string;
  revision: number;
  values: Values;
}

/**
 * Whether to offer the change of an entry, or without one, a new entry. It judges by the fields `node_group` and
 * `node_groups`; the JobTracker has the last word.
 */
export function mayWrite({ fields, writableGroups }: KindView, values?: Values): boolean {
  const field = fields.find(({ name }) => name === 'node_group' || name === 'node_groups');
  if (values === undefined || field === undefined) return writableGroups.length > 0;
  const groups = [values[field.name] || '*'].flat() as string[];
  return groups.every((group) =>
    writableGroups.some((each) => (each.endsWith('*') ? group.startsWith(each.slice(0, -1)) : group === each)),
  );
}
