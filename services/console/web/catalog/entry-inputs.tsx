import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../components/icon.tsx';
import { focusInput } from '../forms/form-state.ts';
import { type Control, Note } from '../forms/inputs.tsx';
import type { Problem } from '../forms/problems.ts';
import { Rows } from '../forms/rows.tsx';
import { isSame, Unparsed, withValue } from '../forms/values.ts';
import { useWatch } from '../state/live.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { type TextForm, textForms } from './entry-draft.ts';
import type { FieldView, Values } from './kind-view.ts';

interface InputProps {
  field: FieldView;
  label: string;
  hint?: string | undefined;
  /** Name of an entry that is no choice. */
  except?: string | undefined;
  value: unknown;
  set: (value: unknown) => void;
  problems: readonly Problem[];
}

type ControlProps = InputProps & Pick<Control, 'attributes'>;

/** Number of choices of a list that always have a checkbox. The others are in a menu until they are chosen. */
const maxBoxes = 6;

/** The input of a field of an entry, with its label, hint and problem. */
export function EntryInput(props: InputProps): JSX.Element {
  const { field, label, hint, problems } = props;
  const { name, form } = field;
  const problem = problems.find(({ path }) => path === name)?.text;
  const attributes = { id: name, name, 'aria-describedby': `${name}-note`, 'aria-invalid': Boolean(problem) };
  const hasChoices = (field.choices ?? field.refersTo) !== undefined;
  const isGroup = form === 'pairs' || form === 'rules' || (form === 'list' && hasChoices);
  const usualHint =
    form === 'duration' ? t.durationHint : form === 'json' ? 'JSON' : form === 'list' && !hasChoices && t.catalog.list;
  return (
    <div class={`field field-${form}`} data-path={name} tabIndex={-1}>
      {isGroup ? (
        <span class="label">{label}</span>
      ) : (
        <label class="label" for={name}>
          {label}
        </label>
      )}
      {hasChoices ? <Choices {...props} attributes={attributes} /> : <OtherInput {...props} attributes={attributes} />}
      <Note id={`${name}-note`} problem={problem}>
        {hint ?? usualHint}
      </Note>
    </div>
  );
}

function OtherInput(props: ControlProps): JSX.Element {
  const { field, value, set, attributes } = props;
  if (field.form === 'pairs') return <Rows {...props} field={{ input: 'pairs' }} path={field.name} />;
  if (field.form === 'rules') return <CalendarRules {...props} />;
  if (field.form !== 'flag') return <TextInput {...props} form={field.form} />;
  return <input {...attributes} type="checkbox" checked={value === true} onChange={() => set(!value || undefined)} />;
}

function TextInput({ form, value, set, attributes }: ControlProps & { form: TextForm }): JSX.Element {
  const [typed, setTyped] = useState('');
  const parse = (text: string): unknown =>
    text.trim() === '' ? undefined : (textForms[form].parse(text.trim()) ?? new Unparsed(text));
  const formatted = value instanceof Unparsed ? value.text : value === undefined ? '' : textForms[form].format(value);
  const control = {
    ...attributes,
    spellcheck: false,
    autocapitalize: 'off' as const,
    value: isSame(parse(typed), value) ? typed : formatted,
    onInput: ({ currentTarget }: { currentTarget: { value: string } }): void => {
      setTyped(currentTarget.value);
      set(parse(currentTarget.value));
    },
  };
  if (form === 'area' || form === 'json') return <textarea {...control} />;
  return form === 'time' ? <input {...control} type="datetime-local" /> : <input {...control} autocomplete="off" />;
}

function Choices({ field, except, label, value, set, attributes }: ControlProps): JSX.Element {
  const found = useWatch('CatalogService/ListCatalog', field.refersTo ? { kind: field.refersTo } : undefined);
  // A heartbeat gets no notices.
  const entries =
    found.data?.entries?.filter((entry) => entry.name !== except && entry.value?.channel?.format !== 'heartbeat') ?? [];
  const chosen = [value ?? []].flat() as string[];
  const all = [...new Set([...(field.choices ?? entries.map(({ name = '' }) => name)), ...chosen])];
  const options = (names: string[]): JSX.Element[] =>
    names.map((name) => (
      <option key={name} value={name}>
        {name}
      </option>
    ));
  if (field.form !== 'list')
    return (
      <select {...attributes} value={chosen[0] ?? ''} onChange={(event) => set(event.currentTarget.value || undefined)}>
        {options(['', ...all])}
      </select>
    );
  const boxes = all.filter((name, index) => index < maxBoxes || chosen.includes(name));
  const toggle = (name: string): void => {
    const next = chosen.includes(name) ? chosen.filter((each) => each !== name) : [...chosen, name];
    set(next[0] && next);
  };
  return (
    <div class="choices" role="group" aria-label={label}>
      {boxes.map((name) => (
        <label key={name}>
          <input type="checkbox" checked={chosen.includes(name)} onChange={() => toggle(name)} />
          {name}
        </label>
      ))}
      {all.length === 0 && <span class="soft">{found.data === undefined ? t.loading : t.catalog.none}</span>}
      {boxes.length < all.length && (
        <select aria-label={f.addTo(label)} value="" onChange={(event) => toggle(event.currentTarget.value)}>
          <option value="">{t.catalog.add}</option>
          {options(all.filter((name) => !boxes.includes(name)))}
        </select>
      )}
    </div>
  );
}

function CalendarRules({ field, label, value = [], set, problems }: ControlProps): JSX.Element {
  const rules = value as Values[];
  const add = (): void => {
    set([...rules, {}]);
    focusInput(`${field.name}.${rules.length}.days`);
  };
  return (
    <>
      {rules.map((rule, index) => {
        const [path, title] = [`${field.name}.${index}`, changeTexts.rule(index + 1)];
        const change = (name: string, next: unknown): void => set(rules.with(index, withValue(rule, name, next)));
        return (
          <div key={index} class="calendar-rule" role="group" aria-label={title} data-path={path}>
            <label>
              <span class="label">{changeTexts.ruleFields.open}</span>
              <select
                value={rule['open'] ? 'open' : ''}
                onChange={(event) => change('open', event.currentTarget.value !== '' || undefined)}
              >
                <option value="">{t.calendars.closed}</option>
                <option value="open">{t.calendars.open}</option>
              </select>
            </label>
            {(['days', 'hours', 'cron', 'note'] as const).map((name) => (
              <EntryInput
                key={name}
                field={{ name: `${path}.${name}`, form: name === 'days' ? 'list' : 'text' }}
                label={changeTexts.ruleFields[name]}
                hint=""
                value={rule[name]}
                set={(next) => change(name, next)}
                problems={problems}
              />
            ))}
            <button
              type="button"
              class="quiet icon-only"
              aria-label={f.removeRow(title)}
              onClick={() => set(rules.toSpliced(index, 1))}
            >
              <Icon name="cross" />
            </button>
            <Note id={`${path}-note`} problem={problems.find((each) => each.path === path)?.text} />
          </div>
        );
      })}
      <button type="button" class="small" aria-label={f.addTo(label)} onClick={add}>
        <Icon name="plus" />
        {f.add}
      </button>
    </>
  );
}
