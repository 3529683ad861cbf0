import type { JSX } from 'preact';
import { Icon } from '../components/icon.js';
import { f } from '../texts/form-texts.js';
import { pairsOf } from './draft.js';
import type { Control } from './inputs.js';
import { withLineEndsOf } from './notation.js';

/** Input of a list or a map, with a row for each entry. So an entry may have any character, also a line break. */
export function Rows({ field, path, label, value, set, attributes }: Control): JSX.Element {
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
