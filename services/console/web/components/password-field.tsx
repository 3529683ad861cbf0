import type { JSX, TargetedInputEvent } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../texts/texts.ts';

/** Password input with a button that reveals it. */
export function PasswordField(props: {
  label: string;
  name: string;
  /** Whether a password manager offers a known password or makes a new one. */
  kind: 'current-password' | 'new-password';
  value: string;
  onChange: (value: string) => void;
  hint?: string;
  isRequired?: boolean;
}): JSX.Element {
  const [isShown, show] = useState(false);
  const { label, name, kind, value, onChange, hint, isRequired = true } = props;
  const attributes = {
    name,
    value,
    autocomplete: kind,
    autocapitalize: 'none',
    spellcheck: false,
    required: isRequired,
    maxLength: 256,
    ...(kind === 'new-password' ? { minLength: 10 } : {}),
    onInput: (event: TargetedInputEvent<HTMLInputElement>) => onChange(event.currentTarget.value),
  } as const;
  return (
    <div class="password wide">
      <label>
        <span>{label}</span>
        {isShown ? <input type="text" {...attributes} /> : <input type="password" {...attributes} />}
        {hint !== undefined && <small>{hint}</small>}
      </label>
      <button type="button" class="quiet" aria-pressed={isShown} onClick={() => show(!isShown)}>
        {t.showPassword}
      </button>
    </div>
  );
}
