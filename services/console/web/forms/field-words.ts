import { formatFullTime } from '../format.ts';
import { preferences } from '../state/preferences.ts';
import { f } from '../texts/form-texts.ts';
import { draftOf, jobOf, pairsOf, sentValue } from './draft.ts';
import { type Field, jobTable } from './field-table.ts';
import { formatValue, isNotation } from './notation.ts';
import { Unparsed, type Values } from './values.ts';
import { inputZone } from '../zones.ts';

const workflow = draftOf({ workflow: {} });

/** Returns the label of a field, what it means if it is empty, and its hint. */
export function textsOf(field: Field, isInStep = false): { label: string; empty: string; hint: string } {
  const [label = '', empty = '', hint = ''] = f.fields[field.name];
  // The form of a step stands beside that of its workflow, which has these fields too.
  const isShared = isInStep && jobTable.includes(field) && field.applies?.(workflow) !== false;
  if (!isShared) return { label, empty, hint };
  const isGroup = field.name === 'node_group';
  return { label: f.ofStep(label), empty: isGroup ? f.groupOfWorkflow : empty, hint: isGroup ? '' : hint };
}

/** Returns the values of a choice or mode with their texts. */
export function choicesOf({ name }: Field): [value: string, text: string][] {
  const choices: Partial<Record<string, Record<string, string>>> = f.choices;
  return Object.entries(choices[name] ?? {});
}

/** Returns the short name of a day, from 1 for Monday. */
export function weekdayName(day: number): string {
  // 1 January 2024 was a Monday.
  return new Date(2024, 0, day).toLocaleDateString(preferences.value.language, { weekday: 'short' });
}

/** Returns the lines in which a value is shown. An unset value has none, and a flag has one empty line. Times are in the zone of the draft `job`. */
export function linesOf(field: Field, given: unknown, job?: Values): string[] {
  const { input } = field;
  const value = sentValue(field, given);
  if (value === undefined || (value === false && !field.isBoolean)) return [];
  if (input === 'time' && !(value instanceof Unparsed))
    return [formatFullTime(Number(value), job && inputZone(jobOf(job)))];
  if (isNotation(input)) return [formatValue(input, value)];
  if (input === 'flag') return [''];
  if (input === 'pairs') return pairsOf(value).map(([name, text]) => `${name} = ${text}`);
  if (input === 'weekdays') return [(value as number[]).map(weekdayName).join(', ')];
  if (Array.isArray(value)) return (value as string[]).map((entry) => entry || '""');
  return [choicesOf(field).find(([name]) => name === String(value as string | boolean))?.[1] ?? (value as string)];
}
