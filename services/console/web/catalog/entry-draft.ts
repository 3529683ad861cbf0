import { formatDuration, parseDuration } from '../../../../shared/time/duration.ts';
import { minuteText, timeOf } from '../components/run-filters.tsx';
import { filledPairs } from '../forms/draft.ts';
import { pairsProblem, type Problem } from '../forms/problems.ts';
import { Unparsed } from '../forms/values.ts';
import type { Failure } from '../state/call.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import type { FieldForm, FieldView, KindView, Values } from './kind-view.ts';
import { titleOfField } from './kinds.ts';

/** Key of the entry's name in a draft. No field can have it. */
export const nameKey = 'entry-name';

export type TextForm = Exclude<FieldForm, 'flag' | 'pairs' | 'rules'>;

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The text of a value in a form, and its inverse, which returns undefined for a wrong text. */
export const textForms: Record<TextForm, { format: (value: unknown) => string; parse: (text: string) => unknown }> = {
  text: { format: String, parse: (text) => text },
  area: { format: String, parse: (text) => text },
  list: {
    format: (value) => (value as string[]).join(', '),
    parse: (text) => text.split(/[,，]/).flatMap((part) => part.trim() || []),
  },
  number: { format: String, parse: (text) => (/^-?\d+(\.\d+)?$/.test(text) ? Number(text) : undefined) },
  duration: { format: (value) => formatDuration(Number(value)), parse: parseDuration },
  time: { format: (value) => minuteText(Number(value)), parse: (text) => timeOf(text) || undefined },
  json: { format: (value) => JSON.stringify(value), parse: parseJson },
};

/** Returns the fields that apply to a draft. The others are neither shown nor saved. */
export function fieldsOf({ fields }: KindView, draft: Values): FieldView[] {
  return fields.filter(({ needs }) => needs?.values.some((each) => [draft[needs.field]].flat().includes(each)) ?? true);
}

/** Converts a draft that has no problems. Fields that the user has not touched keep their exact values. */
export function valuesOf(kind: KindView, draft: Values): Values {
  const valueOf = ({ name, form }: FieldView): unknown =>
    form === 'pairs' ? Object.fromEntries(filledPairs(draft[name])) : draft[name];
  return Object.fromEntries(fieldsOf(kind, draft).map((field) => [field.name, valueOf(field)]));
}

/** Returns what keeps a draft from being sent. */
export function problemsOf(kind: KindView, draft: Values): Problem[] {
  const problemOf = ({ name, form, isRequired }: FieldView): string | undefined => {
    const value = draft[name];
    if (value === undefined) return isRequired ? f.required : undefined;
    const word = form === 'duration' ? t.badDuration : form === 'number' ? t.badNumber : t.catalog.badValue;
    if (value instanceof Unparsed) return word(titleOfField(kind, name), value.text);
    return form === 'pairs' ? pairsProblem(value) : undefined;
  };
  return [nameField, ...fieldsOf(kind, draft)].flatMap((field) => {
    const text = problemOf(field);
    return text === undefined ? [] : [{ path: field.name, text }];
  });
}

export const nameField: FieldView = { name: nameKey, form: 'text', isRequired: true };

/** Finds the input that a refusal of the cluster is about. */
export function placeOfRefusal({ message, reason }: Failure, fields: readonly FieldView[]): string {
  const [, word, index] = /^(?:a name in )?(\w+)(?:\[(\d+)\])?/.exec(message) ?? [];
  const name =
    reason === 'CRON_INVALID' && word !== 'rules' ? 'by' : message.startsWith('time zone') ? 'time_zone' : word;
  const field = fields.find((each) => each.name === (name === 'name' ? nameKey : name));
  return field?.form === 'rules' && index !== undefined ? `${field.name}.${index}` : (field?.name ?? '');
}
