import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ask, errorText } from '../components/dialog.tsx';
import { onDemand } from '../components/on-demand.tsx';
import { CallError } from '../state/call.ts';
import { session } from '../state/session.ts';
import { f } from '../texts/form-texts.ts';
import { jobOf, trialOf } from './draft.ts';
import { isRecurring } from './field-table.ts';
import { focusInput, FormContext, type FormState, ignoreEnter, useForm } from './form-state.ts';
import { Note } from './inputs.tsx';
import { useLeaveGuard } from './leave-guard.tsx';
import { type Problem, inputOfRefusal, problemsOf } from './problems.ts';
import { Card, Folded, FoldedSections, Inputs } from './sections.tsx';
import { isSame, type Values, withValue } from './values.ts';
import '../style/forms.css';

const WithCronPreview = onDemand(() => import('./cron-preview.tsx'));
const WithWorkflowForm = onDemand(() => import('./workflow-form.tsx'));

/** The changed draft of a form that the login page has replaced, with its user and address. */
let interrupted: { key: string; start: Values; draft: Values } | undefined;

interface JobFormProps {
  start: Values;
  isEdit?: boolean;
  button: string;
  /** Warning that must be confirmed before the form is submitted. */
  warning?: string | undefined;
  /** Returns further effects of a draft that must be confirmed. */
  review?: (draft: Values) => Promise<string[]>;
  /** Resolves with a problem if the cluster has taken no action. */
  submit: (draft: Values) => Promise<Problem | undefined>;
}

/** Keeps a draft and its problems. `attempt` runs an action on a draft that has none, and shows why it fails. */
function useDraft({ start, isEdit = false }: JobFormProps): FormState & {
  isBusy: boolean;
  attempt: (action: () => Promise<Problem | undefined | void> | void) => Promise<void>;
} {
  const key = `${session.value?.name} ${location.pathname}`;
  const [draft, setDraft] = useState(
    interrupted?.key === key && isSame(interrupted.start, start) ? interrupted.draft : start,
  );
  const [problems, setProblems] = useState<readonly Problem[]>([]);
  const [openStep, open] = useState('workflow.steps.0.');
  const [isBusy, setBusy] = useState(false);
  const isRunning = useRef(false);
  useLeaveGuard(!isSame(jobOf(draft), jobOf(start)));
  useUnmount(() => (interrupted = session.value === undefined ? { key, start, draft } : undefined));
  const set = (path: string, value: unknown): void => {
    setDraft((known) => withValue(known, path, value));
    setProblems((known) => known.filter((problem) => problem.path !== '' && !problem.path.startsWith(path)));
  };
  const attempt = async (action: () => Promise<Problem | undefined | void> | void): Promise<void> => {
    if (isRunning.current) return;
    let found = problemsOf(draft);
    isRunning.current = true;
    setBusy(true);
    try {
      if (found.length === 0) found = [(await action()) ?? []].flat();
    } catch (error) {
      found = [
        { path: error instanceof CallError ? inputOfRefusal(error.failure, draft) : '', text: errorText(error) },
      ];
    }
    isRunning.current = false;
    setBusy(false);
    setProblems(found);
    const [first] = found;
    if (first === undefined) return;
    // The problem of a list of steps is shown while one of them is open.
    const step = stepOf(first.path.replace(/workflow\.steps$/, 'workflow.steps.0.'));
    if (step !== '') open(step);
    focusInput(first.path);
  };
  return { draft, isEdit, problems, openStep, open, set, isBusy, attempt };
}

/** Returns the path of the innermost step in a path. */
function stepOf(path: string): string {
  return /^.*steps\.\d+\./.exec(path)?.[0] ?? '';
}

function useUnmount(action: () => void): void {
  const latest = useRef(action);
  latest.current = action;
  useLayoutEffect(() => () => latest.current(), []);
}

/** A form for a job or a schedule. Only its buttons send it. */
export function JobForm(props: JobFormProps): JSX.Element {
  const form = useDraft(props);
  const { draft, attempt } = form;
  const confirmed = (
    button: string,
    effects: () => Promise<string[]>,
    action: () => Promise<Problem | undefined>,
  ): void =>
    void attempt(async () => {
      const { warningsFor } = await import('./warnings.ts');
      const warnings = [...warningsFor(draft, props.start, Date.now()), ...(await effects())];
      if (warnings.length === 0) return action();
      const body = warnings.map((warning) => <p key={warning}>{warning}</p>);
      // The dialog closes first, so that a problem can take the focus.
      return ask({ title: f.areYouSure, body, button, run: () => Promise.resolve(void attempt(action)) });
    });
  const submit = (event: Event): void => {
    event.preventDefault();
    const effects = async (): Promise<string[]> => [props.warning ?? [], (await props.review?.(draft)) ?? []].flat();
    confirmed(props.button, effects, () => props.submit(draft));
  };
  const runOnce = (): void =>
    confirmed(
      f.runOnce,
      () => Promise.resolve([f.runOnceHelp]),
      async () => {
        const { runTrial } = await import('./trial.tsx');
        return runTrial(trialOf(draft, `@once-${Date.now().toString(36)}`));
      },
    );
  const showText = async (): Promise<void> => (await import('./job-text.tsx')).showJobText(jobOf(draft));
  return (
    <FormContext.Provider value={form}>
      <form class="job-form" noValidate onSubmit={submit} onKeyDown={ignoreEnter}>
        <Fields />
        <div class="form-foot" data-path="" tabIndex={-1}>
          <div class="buttons">
            <button type="submit" class="primary" aria-disabled={form.isBusy}>
              {props.button}
            </button>
            {isRecurring(draft) && (
              <button type="button" title={f.runOnceHelp} onClick={runOnce}>
                {f.runOnce}
              </button>
            )}
            <button type="button" onClick={() => void attempt(showText)}>
              {f.asText}
            </button>
          </div>
          <Note id="form-note" problem={form.problems.find(({ path }) => path === '')?.text} warning={props.warning} />
        </div>
      </form>
    </FormContext.Provider>
  );
}

function Fields(): JSX.Element {
  const { draft, isEdit } = useForm();
  const isWorkflow = draft['_kind'] === 'workflow';
  const isWait = draft['_kind'] === 'wait';
  const preview = isRecurring(draft) && draft['_when'] === 'cron' && (
    <WithCronPreview>{({ CronPreview }) => <CronPreview />}</WithCronPreview>
  );
  return (
    <div class={isWorkflow ? 'form-columns workflow-form' : 'form-columns'}>
      <Card title={f.sections.work[0] ?? ''}>
        <Inputs section="work" base="" />
        {!isWorkflow && <Inputs section="input" base="" />}
      </Card>
      {isWorkflow && <WithWorkflowForm>{({ WorkflowForm }) => <WorkflowForm />}</WithWorkflowForm>}
      <div class="stack">
        {!isWorkflow && (!isWait || draft['_period'] !== 'none') && (
          <Card title={f.sections.when[0] ?? ''}>
            <Inputs section="when" base="" />
            {preview}
          </Card>
        )}
        <div class="card">
          {isWorkflow && <Folded section="when" base="" isOpen={!isEdit} after={preview} />}
          <FoldedSections base="" first={isWorkflow ? ['flow', 'input'] : []} />
        </div>
      </div>
    </div>
  );
}
