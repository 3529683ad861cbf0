import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatDuration, parseDuration } from '../../../../shared/time/duration.js';
import { ask } from '../components/dialog.js';
import { TextField } from '../components/field.js';
import { minuteText, timeOf } from '../components/run-filters.js';
import { call } from '../state/call.js';
import { t } from '../texts/texts.js';
import type { FieldForm, KindView, Values } from './kind-view.js';
import { titleOfField, titleOfKind } from './kinds.js';

/** A stored entry. */
export interface Entry {
  name: string;
  revision: number;
  values: Values;
}

/** The typed texts, by the name of the field. */
type Typed = Record<string, string>;

/** Key of the entry's name among the typed texts. No field can have it. */
const nameKey = 'entry-name';

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The text of a value in a form, and its inverse, which returns undefined for a wrong text. */
const textForms: Record<FieldForm, { format: (value: unknown) => string; parse: (text: string) => unknown }> = {
  text: { format: String, parse: (text) => text },
  list: {
    format: (value) => (value as string[]).join(', '),
    parse: (text) => text.split(/[,，]/).flatMap((part) => part.trim() || []),
  },
  number: { format: String, parse: (text) => (/^-?\d+(\.\d+)?$/.test(text) ? Number(text) : undefined) },
  duration: { format: (value) => formatDuration(Number(value)), parse: parseDuration },
  time: { format: (value) => minuteText(Number(value)), parse: (text) => timeOf(text) || undefined },
  json: { format: (value) => JSON.stringify(value), parse: parseJson },
};

/** Parses the text of a field. Throws an error for the user. */
export function parseField(form: FieldForm, label: string, text: string): unknown {
  const value = textForms[form].parse(text);
  if (value !== undefined) return value;
  if (form === 'duration') throw new Error(t.badDuration(label, text));
  throw new Error(form === 'number' ? t.badNumber(label, text) : t.catalog.badValue(label, text));
}

/** Opens the dialog that changes an entry, or adds one. Fields that the user does not touch keep their exact values. */
export function askEntry(kind: KindView, entry?: Entry): void {
  const stored = entry?.values ?? {};
  const before: Typed = Object.fromEntries(
    kind.fields.map(({ name, form }) => [name, stored[name] === undefined ? '' : textForms[form].format(stored[name])]),
  );
  const typed: Typed = { ...before, [nameKey]: entry?.name ?? '' };
  ask({
    title: entry === undefined ? t.catalog.addTitle(titleOfKind(kind)) : t.catalog.editTitle(entry.name),
    body: <EntryFields kind={kind} typed={typed} isNew={entry === undefined} />,
    button: t.save,
    run: async () => {
      const values = kind.fields.map(({ name, form }) => {
        if (typed[name] === before[name]) return [name, stored[name]];
        const text = typed[name]?.trim() ?? '';
        return [name, text === '' ? undefined : parseField(form, titleOfField(kind, name), text)];
      });
      const { created, changed_fields: changed } = await call('CatalogService/PutCatalogEntry', {
        name: typed[nameKey]?.trim() ?? '',
        value: { [kind.name]: Object.fromEntries(values) },
        expected_revision: entry?.revision ?? 0,
      });
      return { text: created || changed ? t.saved : t.nothingChanged };
    },
  });
}

function EntryFields({ kind, typed, isNew }: { kind: KindView; typed: Typed; isNew: boolean }): JSX.Element {
  const [shown, show] = useState(typed);
  const bound = (name: string): { name: string; value: string; onChange: (text: string) => void } => ({
    name,
    value: shown[name] ?? '',
    onChange: (text) => show({ ...Object.assign(typed, { [name]: text }) }),
  });
  const hints: Partial<Record<FieldForm, string>> = { list: t.catalog.list, duration: t.durationHint, json: 'JSON' };
  return (
    <div class="entry-form">
      {isNew && <TextField {...bound(nameKey)} label={t.catalog.name} isRequired />}
      {kind.fields.map(({ name, form }) => (
        <TextField
          key={name}
          {...bound(name)}
          label={titleOfField(kind, name)}
          type={form === 'time' ? 'datetime-local' : 'text'}
          hint={t.catalog.kinds[kind.name]?.fields[name]?.[1] ?? hints[form]}
        />
      ))}
    </div>
  );
}
