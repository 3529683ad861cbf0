import type { ComponentChildren, JSX } from 'preact';

/** Text input with a label and a hint. */
export function TextField(props: {
  label: string;
  value: string;
  onChange: (value: string) => void;
  hint?: ComponentChildren;
  isRequired?: boolean;
  isDisabled?: boolean;
  list?: readonly string[];
  name: string;
  type?: 'text' | 'number' | 'datetime-local';
}): JSX.Element {
  const { label, value, onChange, hint, isRequired = false, isDisabled = false, list, name, type = 'text' } = props;
  return (
    <label>
      <span>{label}</span>
      <input
        name={name}
        type={type}
        value={value}
        required={isRequired}
        disabled={isDisabled}
        autocomplete="off"
        spellcheck={false}
        list={list === undefined ? undefined : `list-${name}`}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      {list && (
        <datalist id={`list-${name}`}>
          {list.map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
      {hint !== undefined && <small>{hint}</small>}
    </label>
  );
}
