import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { Problem } from './problems.ts';
import type { Values } from './values.ts';

/** The state that the inputs of a form share. */
export interface FormState {
  draft: Values;
  /** Whether it edits a stored schedule, which keeps its name and group. */
  isEdit: boolean;
  problems: readonly Problem[];
  /** Path of the open step, with a dot at its end. That step may not exist yet. */
  openStep: string;
  open: (step: string) => void;
  /** Changes the value at a path, and withdraws the problems within it. */
  set: (path: string, value: unknown) => void;
}

export const FormContext = createContext<FormState | undefined>(undefined);

export function useForm(): FormState {
  return useContext(FormContext) as FormState;
}

/** Moves the focus to the input with this path as soon as it is rendered, and opens its section. */
export function focusInput(path: string, framesLeft = 120): void {
  requestAnimationFrame(() => {
    const place = document.querySelector<HTMLElement>(`[data-path="${path}"]`);
    if (place === null) return framesLeft > 0 ? focusInput(path, framesLeft - 1) : undefined;
    const section = place.closest('details');
    if (section !== null) section.open = true;
    const first = (selector: string): HTMLElement | null => place.querySelector(selector);
    const input =
      first('[type=radio]:checked') ?? first(':is(input, select, textarea, button, .editor):not(:disabled)');
    (input ?? place).focus({ preventScroll: true });
    place.scrollIntoView({ block: 'center' });
  });
}

/** Keeps Enter in a field from submitting the form. */
export function ignoreEnter(event: KeyboardEvent): void {
  if (event.key === 'Enter' && (event.target as Element).matches('input, select')) event.preventDefault();
}
