import { effect, type ReadonlySignal, signal } from '@preact/signals';
import { withoutCommands } from '../plain-text.ts';
import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Consent, forceAdvice, undoneAdvice } from '../../../../shared/errors/force-advice.ts';
import { route } from '../state/address.ts';
import type { Method } from '../state/calls.ts';
import { denialReason, session } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { type Notice, notify } from './notice.tsx';
import { formatCount } from '../format.ts';
import { CallError, failureText } from '../state/call.ts';

/** Returns the message of an error. */
export function errorText(error: unknown): string {
  if (error instanceof CallError) return failureText(error.failure);
  return withoutCommands(error instanceof Error ? error.message : String(error));
}

/** A refusal with a link to what stands in the way. */
export class LinkedError extends Error {
  readonly link: Notice['link'];

  constructor(message: string, link: Notice['link']) {
    super(message);
    this.link = link;
  }
}

/** Connects an action on many objects with its dialog, which shows how far it is and lets the user stop it. */
export interface Progress {
  show: (done: number, total: number) => void;
  isStopped: () => boolean;
}

/** Content of a confirmation dialog. */
export interface Confirmation {
  title: string;
  /** Identity of the dialog, which keeps it open when it is shown again under another title. */
  key?: string;
  body: ComponentChildren;
  /** Label of the confirm button. */
  button: string | ReadonlySignal<string>;
  isDangerous?: boolean;
  /** False while the action would do nothing, which disables the button. */
  isReady?: Readonly<{ value: boolean }>;
  /** The chosen way of the action. Another choice takes back the error of the last one, with its offer to force. */
  variant?: ReadonlySignal<unknown>;
  /** Performs the action. A returned notice is shown; an error stays in the dialog, which may then offer to force it. */
  run: (consent: Consent, progress: Progress) => Promise<Notice | undefined>;
}

/** The error that the surrounding dialog shows, or an empty text. */
export const DialogFailure = createContext('');

const currentConfirmation = signal<Confirmation | undefined>(undefined);

// A dialog may hold secrets, and another user may log in next.
effect(() => {
  if (session.value === undefined) currentConfirmation.value = undefined;
});

/** Number of confirmed actions. When it grows, data that a page has read only once is stale. */
export const confirmedActionCount = signal(0);

/** Shows a confirmation dialog, and runs its action if the user confirms. */
export function ask(question: Confirmation): void {
  currentConfirmation.value = question;
}

/** Modal dialog. Esc closes it, and the focus returns to where it was. */
export function Dialog(props: {
  label: string;
  class?: string;
  onClose: () => void;
  /** Decides whether Esc or a click beside the dialog closes it. */
  mayDismiss?: (by: 'key' | 'click') => boolean;
  children: ComponentChildren;
}): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const opened = useRef(route.value);
  // Open before the next frame, so that no key or click in between reaches the page behind it.
  useLayoutEffect(() => {
    element.current?.showModal();
  }, []);
  // Close on navigation, so that "back" does not leave the dialog over another page.
  useEffect(() => {
    if (route.value !== opened.current) element.current?.close();
  }, [route.value]);
  return (
    <dialog
      ref={element}
      class={props.class ?? ''}
      aria-label={props.label}
      onClose={props.onClose}
      onKeyDown={(event) => event.key === 'Escape' && props.mayDismiss?.('key') === false && event.preventDefault()}
      onCancel={(event) => props.mayDismiss?.('key') === false && event.preventDefault()}
      // Ignore the second click of a double click on the opening button, which lands on the backdrop.
      onClick={(event) =>
        event.detail < 2 &&
        event.target === element.current &&
        props.mayDismiss?.('click') !== false &&
        element.current?.close()
      }
    >
      <div class="dialog-body">{props.children}</div>
    </dialog>
  );
}

/** Renders the current confirmation dialog, if any. */
export function ConfirmHost(): JSX.Element | null {
  const question = currentConfirmation.value;
  return question === undefined ? null : <ConfirmDialog key={question.key ?? question.title} question={question} />;
}

/** The further button for a refusal, by the end of its message. */
const answers = [
  { advice: forceAdvice, label: 'force', consent: { force: true } },
  { advice: undoneAdvice, label: 'nothingUndone', consent: { nothing_undone: true } },
] as const;

/** Runs the action of a dialog, and keeps its progress and its error. */
function useAction(question: Confirmation, close: () => void) {
  const [state, setState] = useState<{ isBusy: boolean; error?: unknown; steps?: { done: number; total: number } }>({
    isBusy: false,
  });
  const isStopped = useRef(false);
  const stop = (): void => void (isStopped.current = true);
  const run = async (consent: Consent = {}): Promise<void> => {
    isStopped.current = false;
    setState({ isBusy: true });
    try {
      const notice = await question.run(consent, {
        show: (done, total) => setState({ isBusy: true, ...(total > 1 && { steps: { done, total } }) }),
        isStopped: () => isStopped.current,
      });
      confirmedActionCount.value += 1;
      close();
      if (notice !== undefined) notify(notice);
    } catch (error) {
      setState({ isBusy: false, error });
    }
  };
  useLayoutEffect(() => setState((now) => ({ ...now, error: undefined })), [question.variant?.value]);
  // No action goes on unseen.
  useLayoutEffect(() => stop, []);
  return { ...state, run, stop };
}

function ConfirmDialog({ question }: { question: Confirmation }): JSX.Element {
  const form = useRef<HTMLFormElement>(null);
  const hasInput = useRef(false);
  // Closing the dialog gives the focus back, which removing it does not.
  const close = (): void => form.current?.closest('dialog')?.close();
  const { isBusy, error, steps, run, stop } = useAction(question, close);
  const failure = error instanceof Error ? error.message : '';
  const answer = answers.find(({ advice }) => failure.endsWith(advice));
  const look = question.isDangerous === true ? 'danger' : 'primary';
  return (
    <Dialog
      label={question.title}
      mayDismiss={(by) => by === 'key' || !(hasInput.current || isBusy)}
      onClose={() => (currentConfirmation.value = undefined)}
    >
      <form
        ref={form}
        onInput={() => (hasInput.current = true)}
        onSubmit={(event) => {
          event.preventDefault();
          void run();
        }}
      >
        <h2>{question.title}</h2>
        <DialogFailure.Provider value={failure}>{question.body}</DialogFailure.Provider>
        {steps && <ProgressLine {...steps} />}
        {error !== undefined && (
          <p class="failure" role="alert">
            {errorText(answer ? failure.replace(answer.advice, '') : error)}{' '}
            {error instanceof LinkedError && error.link && <a href={error.link.href}>{error.link.text}</a>}
          </p>
        )}
        <div class="buttons">
          <button type="button" onClick={steps ? stop : close}>
            {steps ? t.stop : t.back}
          </button>
          {answer && (
            <button type="button" class="danger" onClick={({ detail }) => detail > 1 || void run(answer.consent)}>
              {t[answer.label]}
            </button>
          )}
          <button type="submit" class={answer ? '' : look} disabled={isBusy || question.isReady?.value === false}>
            {question.button}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

function ProgressLine({ done, total }: { done: number; total: number }): JSX.Element {
  return (
    <p class="rerun-progress" role="status">
      <progress value={done} max={total} aria-label={t.progress} />
      {t.longAction.progress(formatCount(done), formatCount(total))}
    </p>
  );
}

/** Button for an RPC. If the user may not call it, a click shows the reason instead. */
export function ActionButton(props: {
  method: Method;
  /** Group that the action changes. */
  group?: string | undefined;
  onClick: () => void;
  class?: string;
  title?: string;
  children: ComponentChildren;
}): JSX.Element {
  const why = denialReason(props.method, props.group);
  return (
    <button
      type="button"
      class={props.class ?? ''}
      title={why ?? props.title ?? ''}
      aria-disabled={why !== undefined}
      onClick={({ detail: clicks }) => {
        // Ignore the second click of a double click, which would repeat the action.
        if (clicks > 1) return;
        if (why === undefined) props.onClick();
        else notify({ text: why, isBad: true });
      }}
    >
      {props.children}
    </button>
  );
}
