import { maxTime } from '../../../../shared/job/field-checks.ts';
import type { AuditEntry } from '../state/calls.ts';
import { formatDuration, formatFullTime } from '../format.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';

/** A changed field, with its text before and after. */
export interface FieldChange {
  name: string;
  before: string;
  after: string;
}

type Fields = Readonly<Record<string, unknown>>;

/** Fields that are not shown, because the sentence or only the raw form has them. */
const hiddenFields = new Set([
  ...[
    'instance_id',
    'message_id',
    'version',
    'fields',
    'task_id',
    'node_group',
    'page_token',
    'page_size',
    'not_in_output',
  ],
  ...['expected_revision', 'undo', 'cause', 'outcome', 'unless_run_after', 'created_before'],
]);
/** Fields that only wrap others. */
const wrappers = new Set(['job', 'limits', 'types']);
const minTimestamp = 1e12;
const durationFieldPattern = /timeout|interval|delay|within|after$|_for$|duration/;

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Parses a stored value. A value that was truncated on storage has no fields, only its raw form. */
export function parseValue(text = ''): Fields {
  try {
    const value: unknown = JSON.parse(text === '' ? '{}' : text);
    return isFields(value) ? value : {};
  } catch {
    return {};
  }
}

/** Returns the kind of the catalog that a change is about, or an empty text. */
export function kindOf({ method = '', new_value: asked }: AuditEntry): string {
  if (!method.endsWith('CatalogEntry')) return '';
  const { kind, value } = parseValue(asked);
  return typeof kind === 'string' ? kind : (Object.keys(value ?? {}).find((name) => name !== 'kind') ?? '');
}

function textOf(value: unknown, path = ''): string {
  const name = path.slice(path.lastIndexOf('.') + 1);
  if (value === undefined || value === null) return '';
  if (typeof value === 'boolean') return value ? t.flags.yes : t.flags.no;
  if (typeof value === 'number') {
    // It removes a limit.
    if (value === -1 || value >= maxTime) return t.flags.none;
    if (value >= minTimestamp) return formatFullTime(value);
    return durationFieldPattern.test(name) ? formatDuration(value) : String(value);
  }
  if (typeof value === 'string') {
    if (name === 'change') return value.replace('WORKFLOW_CHANGE_', '');
    if (value.startsWith(`${name.toUpperCase()}_`)) return value.slice(name.length + 1);
    const state = value.replace('INSTANCE_STATE_', '');
    return state === value ? value : (t.states[state as 'FAILED'] ?? state);
  }
  if (Array.isArray(value)) return value.map((each) => textOf(each, path)).join(value.some(isFields) ? '; ' : ', ');
  return flatten(value as Fields)
    .map(([field, each]) => `${labelOf(field)} ${textOf(each, field)}`)
    .join(', ');
}

/** Returns the label that the forms have for a field, or else its name. */
function labelOf(path: string, kind = ''): string {
  const ofJobs: Partial<Record<string, readonly string[]>> = f.fields;
  const label = t.catalog.kinds[kind]?.fields[path]?.[0] ?? t.changedFields[path] ?? ofJobs[path]?.[0];
  const at = path.lastIndexOf('.');
  return (
    label?.toLowerCase() ??
    (at < 0 ? path.replaceAll('_', ' ') : `${path.slice(0, at)}: ${labelOf(path.slice(at + 1))}`)
  );
}

/** Returns the innermost fields by their paths. */
function flatten(fields: Fields, prefix = ''): [path: string, value: unknown][] {
  return Object.entries(fields).flatMap(([name, value]): [string, unknown][] =>
    isFields(value)
      ? flatten(value, prefix === '' && wrappers.has(name) ? '' : `${prefix}${name}.`)
      : [[prefix + name, value]],
  );
}

/** Returns the fields that a call has changed or asked for. A field that was reset has an empty new value. */
export function fieldsOf(entry: AuditEntry): FieldChange[] {
  const [kind, asked] = [kindOf(entry), parseValue(entry.new_value)];
  const [before, after] = [parseValue(entry.old_value), asked].map(
    (value) =>
      new Map(flatten(kind === '' ? value : (((value['value'] as Fields | undefined)?.[kind] ?? {}) as Fields))),
  ) as [Map<string, unknown>, Map<string, unknown>];
  const reset = Array.isArray(asked['fields']) ? asked['fields'].map(String) : [];
  // These calls keep what they do not name, although the old value has it.
  const keepsOthers = /^Set(\w+Limits|User)$/.test(entry.method ?? '') && asked['clear'] !== true;
  const named = [...after.keys(), ...(keepsOthers ? [] : before.keys())];
  const unnamed = reset.filter((name) => !named.some((path) => path.startsWith(`${name}.`)));
  return [...new Set([...named, ...unnamed])]
    .filter((path) => kind !== '' || !hiddenFields.has(path))
    .map((path) => ({
      name: labelOf(path, kind),
      before: textOf(before.get(path), path),
      after: textOf(after.get(path), path),
    }))
    .filter((field) => kind === '' || field.before !== field.after);
}
