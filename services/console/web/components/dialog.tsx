import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { place } from '../state/address.js';
import { CallError } from '../state/call.js';
import type { Method } from '../state/calls.js';
import { whyNot } from '../state/session.js';
import { t } from '../texts/texts.js';
import { type Notice, notify } from './notice.js';

/** Text of whatever went wrong. */
export function textOf(error: unknown): string {
  return error instanceof CallError ? error.message : String(error);
}

/** A question before something is done. */
export interface Question {
  title: string;
  /** Keeps the box open when the question is asked again under another title. */
  key?: string;
  body: ComponentChildren;
  /** The word on the button that does it. */
  button: string;
  isDangerous?: boolean;
  /** Does it. What it returns is shown; a failure stays in the dialog. */
  run: () => Promise<Notice | undefined>;
}

const asked = signal<Question | undefined>(undefined);

/** Number of questions whose work was done. What a page has read only once is out of date when it grows. */
export const changesMade = signal(0);

/** Asks before something is done, and then does it. */
export function ask(question: Question): void {
  asked.value = question;
}

/** A box above the page. Esc closes it, and the focus returns to where it was. */
export function Dialog(props: {
  label: string;
  class?: string;
  onClose: () => void;
  children: ComponentChildren;
}): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const opened = useRef(place.value);
  // It opens at once, not after the next frame, so that no key or click in between goes to the page behind it.
  useLayoutEffect(() => {
    element.current?.showModal();
  }, []);
  // It belongs to its page: "back" must not leave it above another one.
  useEffect(() => {
    if (place.value !== opened.current) element.current?.close();
  }, [place.value]);
  return (
    <dialog
      ref={element}
      class={props.class ?? ''}
      aria-label={props.label}
      onClose={props.onClose}
      // The second click of a double click on its button lands beside the box.
      onClick={(event) => event.detail < 2 && event.target === element.current && element.current?.close()}
    >
      <div class="dialog-body">{props.children}</div>
    </dialog>
  );
}

/** The place of the question that is asked now. */
export function Questions(): JSX.Element | null {
  const question = asked.value;
  return question === undefined ? null : <Ask key={question.key ?? question.title} question={question} />;
}

function Ask({ question }: { question: Question }): JSX.Element {
  const [state, setState] = useState<{ isBusy: boolean; failure: string }>({ isBusy: false, failure: '' });
  const form = useRef<HTMLFormElement>(null);
  // Closing the dialog gives the focus back, which removing it does not.
  const close = (): void => form.current?.closest('dialog')?.close();
  const run = async (): Promise<void> => {
    setState({ isBusy: true, failure: '' });
    try {
      const notice = await question.run();
      changesMade.value += 1;
      close();
      if (notice !== undefined) notify(notice);
    } catch (error) {
      setState({ isBusy: false, failure: textOf(error) });
    }
  };
  return (
    <Dialog label={question.title} onClose={() => (asked.value = undefined)}>
      <form
        ref={form}
        onSubmit={(event) => {
          event.preventDefault();
          void run();
        }}
      >
        <h2>{question.title}</h2>
        {question.body}
        {state.failure !== '' && (
          <p class="failure" role="alert">
            {state.failure}
          </p>
        )}
        <div class="buttons">
          <button type="button" onClick={close}>
            {t.back}
          </button>
          <button type="submit" class={question.isDangerous === true ? 'danger' : 'primary'} disabled={state.isBusy}>
            {question.button}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

/** A button for a call. If it is not allowed, it says why instead of doing it. */
export function Action(props: {
  method: Method;
  /** The group that it changes. */
  group?: string | undefined;
  onClick: () => void;
  class?: string;
  title?: string;
  children: ComponentChildren;
}): JSX.Element {
  const why = whyNot(props.method, props.group);
  return (
    <button
      type="button"
      class={props.class ?? ''}
      title={why ?? props.title ?? ''}
      aria-disabled={why !== undefined}
      onClick={({ detail: clicks }) => {
        // The second click of a double click would do it twice.
        if (clicks > 1) return;
        if (why === undefined) props.onClick();
        else notify({ text: why, isBad: true });
      }}
    >
      {props.children}
    </button>
  );
}
