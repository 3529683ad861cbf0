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

/** Technical fields that are not shown. */
const technicalFields = new Set(['instance_id', 'version', 'fields', 'task_id', 'node_group']);
/** Request fields whose subfields are shown one by one. */
const nestedFields = ['job', 'limits'];
const minTimestamp = 1e12;
const durationFieldPattern = /timeout|interval|delay|within/;

/** Parses a stored value. A value that was truncated on storage has no fields, only its raw form. */
function parse(text: string): Fields {
  try {
    const value: unknown = JSON.parse(text === '' ? '{}' : text);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};
  } catch {
    return {};
  }
}

function textOf(value: unknown, name = ''): string {
  if (value === undefined || value === null) return '';
  if (typeof value === 'number' && durationFieldPattern.test(name)) return formatDuration(value);
  if (typeof value === 'number') return value >= minTimestamp ? formatFullTime(value) : String(value);
  if (typeof value === 'string') {
    if (name === 'change') return value.replace('WORKFLOW_CHANGE_', '');
    if (value.startsWith(`${name.toUpperCase()}_`)) return value.slice(name.length + 1);
    const state = value.replace('INSTANCE_STATE_', '');
    return state === value ? value : (t.states[state as 'FAILED'] ?? state);
  }
  if (Array.isArray(value)) return value.map((each) => textOf(each)).join(', ');
  return JSON.stringify(value);
}

/** Returns the label that the form of jobs has for a field, or else its name. */
function labelOf(name: string): string {
  const labels: Partial<Record<string, readonly string[]>> = f.fields;
  return labels[name]?.[0]?.toLowerCase() ?? name.replaceAll('_', ' ');
}

/** Returns the fields of an audited call with old and new values. A field that was reset has an empty new value. */
export function fieldsOf(oldValue: string, newValue: string): FieldChange[] {
  const [before, asked] = [parse(oldValue), parse(newValue)];
  const after = Object.fromEntries(
    Object.entries(asked).flatMap(([name, value]) =>
      nestedFields.includes(name) && typeof value === 'object' && value !== null
        ? Object.entries(value)
        : [[name, value]],
    ),
  ) as Fields;
  const reset = Array.isArray(asked['fields']) ? asked['fields'].map(String) : [];
  const names = new Set([...Object.keys(after), ...reset, ...Object.keys(before)]);
  return [...names]
    .filter((name) => !technicalFields.has(name))
    .map((name) => ({
      name: t.changedFields[name] ?? labelOf(name),
      before: textOf(before[name], name),
      after: textOf(after[name], name),
    }));
}
