import type { JSX } from 'preact';
import { Icon } from '../components/icon.tsx';
import { f } from '../texts/form-texts.ts';
import { pairsOf } from './draft.ts';
import type { Control } from './inputs.tsx';
import { withLineEndsOf } from './notation.ts';
import { useForm } from './form-state.ts';
import { valueAt } from './values.ts';

interface RowsProps extends Pick<Control, 'path' | 'label' | 'value' | 'set'> {
  field: Pick<Control['field'], 'input'>;
  attributes?: Control['attributes'];
  /** Renders a further control of a row. */
  extraOf?: (name: string, index: number) => JSX.Element;
}

/** The variables of a script, each with its mark as plain. */
export function Variables(props: Control): JSX.Element {
  const form = useForm();
  const path = props.path.replace(/environment$/, 'plain_variables');
  const plain = (valueAt(form.draft, path) ?? []) as string[];
  const mark = (names: string[]): void => form.set(path, names.length === 0 ? undefined : names);
  const set = (rows: unknown): void => {
    props.set(rows);
    mark(plain.filter((name) => pairsOf(rows).some(([each]) => each === name)));
  };
  const extraOf = (name: string, index: number): JSX.Element => (
    <label class="check">
      <input
        type="checkbox"
        aria-label={`${props.label} ${index + 1} ${f.plain}`}
        disabled={name === ''}
        checked={plain.includes(name)}
        onChange={() => mark(plain.includes(name) ? plain.filter((each) => each !== name) : [...plain, name])}
      />
      {f.plain}
    </label>
  );
  return <Rows {...props} set={set} extraOf={extraOf} />;
}

/** Input of a list or a map, with a row for each entry. So an entry may have any character, also a line break. */
export function Rows({ field, path, label, value, set, attributes, extraOf }: RowsProps): JSX.Element {
  const isMap = field.input === 'pairs';
  const rows: (readonly string[])[] = isMap ? pairsOf(value) : ((value ?? []) as string[]).map((text) => [text]);
  const change = (next: (readonly string[])[]): void => set(next.length === 0 ? undefined : isMap ? next : next.flat());
  const focus = (id: string): void => void requestAnimationFrame(() => document.getElementById(id)?.focus());
  const add = (): void => {
    change([...rows, isMap ? ['', ''] : ['']]);
    focus(`${path}.${rows.length}.0`);
  };
  const remove = (index: number): void => {
    change(rows.toSpliced(index, 1));
    focus(path);
  };
  return (
    <div class="rows" role="group" aria-label={label}>
      {rows.map((row, index) => (
        <div key={index}>
          {row.map((text, column) => {
            const id = `${path}.${index}.${column}`;
            const part = isMap ? [f.rowName, f.rowValue][column] : undefined;
            const cell = {
              ...attributes,
              id,
              name: id,
              'aria-label': [label, index + 1, part].join(' ').trim(),
              placeholder: part,
              spellcheck: false,
              autocapitalize: 'off' as const,
              value: text.replaceAll('\r\n', '\n'),
              onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
                change(rows.with(index, row.with(column, withLineEndsOf(text, currentTarget.value)))),
            };
            const isName = isMap ? column === 0 : field.input === 'names';
            return isName ? <input key={id} {...cell} autocomplete="off" /> : <textarea key={id} {...cell} rows={1} />;
          })}
          {extraOf?.(row[0] ?? '', index)}
          <button
            type="button"
            class="quiet icon-only"
            aria-label={f.removeRow(`${label} ${index + 1}`)}
            onClick={() => remove(index)}
          >
            <Icon name="cross" />
          </button>
        </div>
      ))}
      <button type="button" id={path} class="small" aria-label={f.addTo(label)} onClick={add}>
        <Icon name="plus" />
        {f.add}
      </button>
    </div>
  );
}
