import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../components/icon.tsx';
import { payloadHint } from '../components/payload.tsx';
import { fromBase64, jsonProblem, textOfBytes, toBase64 } from '../payload.ts';
import { f } from '../texts/form-texts.ts';
import { CodeInput } from './code-input.tsx';
import { jobOf, withMode } from './draft.ts';
import type { Field } from './field-table.ts';
import { choicesOf, textsOf, weekdayName } from './field-words.ts';
import { useForm } from './form-state.ts';
import { formatValue, isNotation, type NotationName, parseText, withLineEndsOf } from './notation.ts';
import { isRequired } from './problems.ts';
import { Rows, Variables } from './rows.tsx';
import { hasHiddenValues, nameOf } from './step-drafts.ts';
import { type Suggestions, useSuggestions } from './suggestions.ts';
import { isSame, listAt, Unparsed, valueAt, type Values } from './values.ts';
import { inputZone } from '../zones.ts';

/** The properties that a control gets from its field. */
export interface Control {
  field: Field;
  path: string;
  label: string;
  value: unknown;
  set: (value: unknown) => void;
  /** The draft of the job, step, edge or condition that has the field. */
  owner: Values;
  /** Attributes that tie the control to its label, hint and problem. */
  attributes: { id: string; name: string; 'aria-describedby': string; 'aria-invalid': boolean };
}

/** The input of a field with its label, hint and problem. `base` is the path of its owner with a dot, or empty. */
export function Input({ field, base }: { field: Field; base: string }): JSX.Element {
  const form = useForm();
  const path = base + field.path;
  const owner = valueAt(form.draft, base) as Values;
  const value = valueAt(form.draft, path);
  const { label, hint } = textsOf(field, base !== '');
  const group = (owner['node_group'] ?? form.draft['node_group'] ?? '') as string;
  const suggestions = useSuggestions(field.name, typeof value === 'string' ? value : '', group);
  const problem = form.problems.find((each) => each.path === path)?.text;
  const attributes = { id: path, name: path, 'aria-describedby': `${path}-note`, 'aria-invalid': Boolean(problem) };
  const control = { field, path, label, value, owner, attributes, set: (next: unknown) => form.set(path, next) };
  const zone = field.input === 'time' ? inputZone(jobOf(form.draft)) : undefined;
  const notes = { hint: [zone, hint].filter(Boolean).join(' · '), ...notesOf(control, form.isEdit) };
  const warning = suggestions.warning ?? notes.warning;
  const isGroup = ['mode', 'names', 'texts', 'pairs', 'weekdays', 'code'].includes(field.input);
  const isNarrow = isNotation(field.input) && !field.isWide;
  return (
    <div class={`field field-${field.input} ${isNarrow ? '' : 'wide'}`} data-path={path} tabIndex={-1}>
      {isGroup ? (
        <span class="label">{label}</span>
      ) : (
        <label class="label" for={path}>
          {label}
        </label>
      )}
      {isNotation(field.input) ? (
        <TextInput {...control} zone={zone} suggestions={suggestions} isDisabled={isFixed(control, form.isEdit)} />
      ) : (
        <OtherInput {...control} />
      )}
      <Note id={`${path}-note`} problem={problem} warning={warning}>
        {notes.hint}
      </Note>
    </div>
  );
}

/** The line below an input: its problem, or else a warning, or else its hint. */
export function Note(props: {
  id: string;
  problem?: string | undefined;
  warning?: string | undefined;
  children?: ComponentChildren;
}): JSX.Element {
  const { id, problem, warning } = props;
  return problem === undefined ? (
    <small id={id} class={warning === undefined ? '' : 'warn'}>
      {warning ?? props.children}
    </small>
  ) : (
    <small id={id} class="wrong" role="alert">
      <Icon name="warning" /> {problem}
    </small>
  );
}

/** Whether the cluster knows a stored schedule or its hidden values by this field. */
function isFixed({ field, path, owner }: Control, isEdit: boolean): boolean {
  return (
    isEdit && (path === 'task_id' || path === 'node_group' || (field.name === 'step.name' && hasHiddenValues(owner)))
  );
}

/** Returns the hint or warning that follows from a value. */
function notesOf(control: Control, isEdit: boolean): Suggestions {
  const { field, value, owner } = control;
  if (isFixed(control, isEdit)) return { hint: field.name === 'step.name' ? f.keepsName : '' };
  if (field.input === 'pairs' && hasHiddenValues({ job: value ?? {} }))
    return isEdit ? { hint: f.keepsHidden } : { warning: f.giveHidden };
  if (field.input !== 'payload') return {};
  const text = textOfBytes(fromBase64((value as string | undefined) ?? ''));
  if (text === undefined) return { hint: f.keepsPayload };
  if (text === '') return { hint: f.payloadUse[owner['_kind'] as keyof typeof f.payloadUse] };
  return jsonProblem(text) === undefined ? { hint: payloadHint(text) } : { warning: payloadHint(text) };
}

function TextInput(
  props: Control & { suggestions: Suggestions; isDisabled: boolean; zone: string | undefined },
): JSX.Element {
  const { field, path, value, owner, set, attributes, suggestions, zone } = props;
  const notation = field.input as NotationName;
  const [typed, setTyped] = useState<string | undefined>(undefined);
  const isCurrent = typed !== undefined && isSame(parseText(notation, typed, zone), value);
  const required = isRequired(field, path, owner);
  const read = ({ currentTarget: input }: { currentTarget: HTMLInputElement }): void => {
    setTyped(input.value);
    // A time that is half typed has no value, and must not count as none.
    set(input.validity.badInput ? new Unparsed('') : parseText(notation, input.value, zone));
  };
  return (
    <>
      <input
        {...attributes}
        type={notation === 'time' ? 'datetime-local' : 'text'}
        value={isCurrent ? typed : formatValue(notation, value, zone)}
        placeholder={required ? '' : textsOf(field, path !== field.path).empty}
        aria-required={required}
        disabled={props.isDisabled}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        list={suggestions.names && `${path}-list`}
        onInput={read}
        onBlur={(event) => (event.currentTarget.validity.badInput || isSame(value, new Unparsed(''))) && read(event)}
      />
      {suggestions.names && (
        <datalist id={`${path}-list`}>
          {suggestions.names.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      )}
    </>
  );
}

function OtherInput(props: Control): JSX.Element {
  const { field, value, set, attributes } = props;
  switch (field.input) {
    case 'flag':
      return (
        <input
          {...attributes}
          type="checkbox"
          checked={value === true}
          onChange={(event) => set(event.currentTarget.checked || undefined)}
        />
      );
    case 'choice':
    case 'step':
      return <Choice {...props} />;
    case 'mode':
      return <Modes {...props} />;
    case 'weekdays':
      return <Weekdays {...props} />;
    case 'code':
      return <CodeInput {...props} />;
    case 'area':
    case 'payload':
      return <Area {...props} />;
    default:
      return field.name === 'script.environment' ? <Variables {...props} /> : <Rows {...props} />;
  }
}

function Area({ field, value = '', set, attributes }: Control): JSX.Element {
  const isPayload = field.input === 'payload';
  const text = isPayload ? textOfBytes(fromBase64(value as string)) : (value as string);
  if (text === undefined)
    return (
      <button type="button" id={attributes.id} onClick={() => set(undefined)}>
        {f.removePayload}
      </button>
    );
  const change = (edited: string): void => {
    const next = withLineEndsOf(text, edited);
    set((isPayload ? toBase64(next) : next) || undefined);
  };
  return (
    <textarea
      {...attributes}
      rows={3}
      dir={isPayload ? undefined : 'auto'}
      spellcheck={!isPayload}
      value={text.replaceAll('\r\n', '\n')}
      onInput={(event) => change(event.currentTarget.value)}
    />
  );
}

function Choice({ field, path, value = '', owner, set, attributes }: Control): JSX.Element {
  const { draft } = useForm();
  const steps = listAt(draft, path.slice(0, -field.path.length).replace(/\d+\.$/, ''));
  const ofSteps = (): [string, string][] =>
    listAt(owner, 'after').map(({ step }) => [step as string, f.resultOf(nameOf(steps, step))]);
  const choices = [...choicesOf(field), ...(field.input === 'step' ? ofSteps() : [])];
  const choose = (name: string): void => set(name === '' ? undefined : field.isBoolean ? name === 'true' : name);
  return (
    <select {...attributes} onChange={(event) => choose(event.currentTarget.value)}>
      {choices.map(([name, text]) => (
        <option
          key={name}
          value={name === field.standard ? '' : name}
          selected={name === (String(value as string | boolean) || (field.standard ?? ''))}
        >
          {name === field.standard ? f.standard(text) : text}
        </option>
      ))}
    </select>
  );
}

function Modes({ field, path, label, value, owner }: Control): JSX.Element {
  const form = useForm();
  const base = path.slice(0, -field.path.length);
  // A stored schedule stays one, and a wait cannot be one.
  const excluded = form.isEdit && base === '' ? ['now', 'at', 'wait'] : [];
  return (
    <div class="choices" role="radiogroup" aria-label={label}>
      {choicesOf(field)
        .filter(([mode]) => !excluded.includes(mode))
        .map(([mode, text]) => (
          <label key={mode}>
            <input
              type="radio"
              name={path}
              value={mode}
              checked={value === mode}
              onChange={() => form.set(base, withMode(owner, field.path, mode))}
            />
            {text}
          </label>
        ))}
    </div>
  );
}

function Weekdays({ path, label, value = [], set }: Control): JSX.Element {
  const chosen = value as number[];
  const week = [1, 2, 3, 4, 5, 6, 7];
  return (
    <div class="choices" role="group" aria-label={label}>
      {week.map((day) => (
        <label key={day}>
          <input
            type="checkbox"
            name={path}
            value={day}
            checked={chosen.includes(day)}
            onChange={() => set(week.filter((each) => chosen.includes(each) !== (each === day)))}
          />
          {weekdayName(day)}
        </label>
      ))}
    </div>
  );
}
