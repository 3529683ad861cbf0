import { type JSX, render } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { ask, Dialog, errorText } from '../components/dialog.tsx';
import { notify } from '../components/notice.tsx';
import { focusInput, ignoreEnter } from '../forms/form-state.ts';
import { Note } from '../forms/inputs.tsx';
import { askToLeave, useLeaveGuard } from '../forms/leave-guard.tsx';
import { mergeJobs } from '../forms/merge.ts';
import type { Problem } from '../forms/problems.ts';
import { isSame, listAt, withValue } from '../forms/values.ts';
import { call, CallError } from '../state/call.ts';
import { num } from '../state/calls.ts';
import { session } from '../state/session.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { addToFirstRules } from './channel-rules.ts';
import { fieldsOf, nameField, nameKey, placeOfRefusal, problemsOf, valuesOf } from './entry-draft.ts';
import { EntryInput } from './entry-inputs.tsx';
import type { Entry, FieldView, KindView, Values } from './kind-view.ts';
import { titleOfField, titleOfKind } from './kinds.ts';
import '../style/forms.css';
import '../style/entry-form.css';

interface FormProps {
  kind: KindView;
  entry: Entry | undefined;
  /** Changes with which the form opens. */
  changes: Values;
}

/** The offer of rules for a new channel. */
const rulesField: FieldView = { name: 'first-rules', form: 'flag' };

/** Opens the dialog that changes an entry, or adds one. It has a root of its own, so that questions open above it. */
export function openEntryForm(props: FormProps): void {
  // A double click asks twice while this module loads.
  if (document.querySelector('dialog[open]') !== null || session.value === undefined) return;
  const host = document.body.appendChild(document.createElement('div'));
  // The draft may hold secrets, and another user may log in next.
  const unsubscribe = session.subscribe((current) => current ?? remove());
  const remove = (): void => {
    unsubscribe();
    render(null, host);
    host.remove();
  };
  render(<EntryForm {...props} onClose={remove} />, host);
  const { length } = listAt(props.changes, 'rules');
  if (length > 0) focusInput(`rules.${length - 1}`);
}

function inputsOf({ kind, entry }: FormProps, draft: Values): FieldView[] {
  const fields = fieldsOf(kind, draft);
  // A stored calendar cannot become local or shared.
  if (entry !== undefined) return fields.filter(({ name }) => name !== 'local');
  return [nameField, ...fields, ...(kind.name === 'channel' && draft['format'] !== 'heartbeat' ? [rulesField] : [])];
}

interface SaveProps extends FormProps {
  /** Continues the form on top of a newer entry. */
  rebase: (entry: Entry, draft: Values) => void;
}

/** Reads an entry that somebody else has saved, merges the draft with it, and returns what the user must know. */
async function mergeNewer({ kind, rebase }: SaveProps, opened: Entry, draft: Values): Promise<string> {
  const { name } = opened;
  const { entry } = await call('CatalogService/GetCatalogEntry', { kind: kind.name, name });
  const values = (entry?.value as Record<string, Values> | undefined)?.[kind.name] ?? {};
  const { job: merged, conflicts } = mergeJobs(opened.values, draft, values);
  rebase({ name, revision: num(entry?.revision), values }, merged);
  const fields = conflicts.map((field) => titleOfField(kind, field)).join(', ');
  return conflicts.length === 0 ? changeTexts.entryMerged : t.overwrites(fields);
}

async function problemOf(error: unknown, props: SaveProps, draft: Values): Promise<Problem> {
  const text = errorText(error);
  if (!(error instanceof CallError)) return { path: '', text };
  if (error.failure.reason !== 'VERSION_CONFLICT')
    return { path: placeOfRefusal(error.failure, inputsOf(props, draft)), text };
  if (props.entry) return { path: '', text: await mergeNewer(props, props.entry, draft).catch(errorText) };
  return { path: nameKey, text: changeTexts.nameTaken(draft[nameKey] as string) };
}

/** Returns the function that saves a draft, after the user has confirmed the warnings of a dry run. */
function useSave(props: SaveProps, draft: Values, show: (problems: Problem[]) => void, close: () => void): () => void {
  const { kind, entry } = props;
  const isBusy = useRef(false);
  const name = draft[nameKey] as string;
  const request = { name, value: { [kind.name]: valuesOf(kind, draft) }, expected_revision: entry?.revision ?? 0 };
  const attempt = async (action: () => Promise<void>): Promise<void> => {
    if (isBusy.current) return;
    isBusy.current = true;
    const found = problemsOf(kind, draft);
    if (found.length === 0)
      await action().catch(async (error: unknown) => found.push(await problemOf(error, props, draft)));
    isBusy.current = false;
    show(found);
    if (found[0]) focusInput(found[0].path);
  };
  const store = async (): Promise<void> => {
    const { created, changed_fields: changed } = await call('CatalogService/PutCatalogEntry', request);
    const getsRules = draft[rulesField.name] && inputsOf(props, draft).includes(rulesField);
    const failure = getsRules ? await addToFirstRules(name).catch(errorText) : undefined;
    close();
    if (failure) notify({ text: changeTexts.rulesFailed(failure), isBad: true });
    else notify({ text: created || changed ? t.saved : t.nothingChanged });
  };
  const review = async (): Promise<void> => {
    const { warnings = [] } = await call('CatalogService/PutCatalogEntry', { ...request, dry_run: true });
    if (kind.name === 'alert' && draft['to'] === undefined) warnings.push(changeTexts.noChannel);
    if (warnings.length === 0) return store();
    const body = warnings.map((text) => (
      <p key={text} class="entry-warning">
        {text}
      </p>
    ));
    ask({ title: f.areYouSure, body, button: t.save, run: () => Promise.resolve(void attempt(store)) });
  };
  return () => void attempt(review);
}

function EntryForm(props: FormProps & { onClose: () => void }): JSX.Element {
  const { kind } = props;
  const [entry, setEntry] = useState(props.entry);
  const start = entry ? { ...entry.values, [nameKey]: entry.name } : { [rulesField.name]: true };
  const [draft, setDraft] = useState<Values>({ ...start, ...props.changes });
  const [problems, setProblems] = useState<Problem[]>([]);
  const form = useRef<HTMLFormElement>(null);
  const close = (): void => form.current?.closest('dialog')?.close();
  const rebase = (newer: Entry, merged: Values): void => {
    setEntry(newer);
    setDraft(merged);
  };
  const save = useSave({ ...props, entry, rebase }, draft, setProblems, close);
  const isChanged = !isSame(draft, start);
  useLeaveGuard(isChanged);
  const mayClose = (): boolean => {
    if (isChanged) askToLeave(close);
    return !isChanged;
  };
  const set = (name: string, value: unknown): void => {
    setDraft((known) => withValue(known, name, value));
    setProblems(problems.filter(({ path }) => path.split('.')[0] !== name));
  };
  const title = entry ? t.catalog.editTitle(entry.name) : t.catalog.addTitle(titleOfKind(kind));
  const labels: Record<string, string> = { [nameKey]: t.catalog.name, [rulesField.name]: changeTexts.firstRules };
  return (
    <Dialog label={title} onClose={props.onClose} mayDismiss={mayClose}>
      <form ref={form} noValidate onKeyDown={ignoreEnter} onSubmit={(event) => (event.preventDefault(), save())}>
        <h2>{title}</h2>
        <div class="job-form entry-form">
          {inputsOf(props, draft).map((field) => (
            <EntryInput
              key={field.name}
              field={field}
              except={field.refersTo === kind.name ? entry?.name : undefined}
              label={labels[field.name] ?? titleOfField(kind, field.name)}
              hint={t.catalog.kinds[kind.name]?.fields[field.name]?.[1]}
              value={draft[field.name]}
              set={(value) => set(field.name, value)}
              problems={problems}
            />
          ))}
          <div data-path="" tabIndex={-1}>
            <Note id="entry-note" problem={problems.find(({ path }) => path === '')?.text} />
          </div>
        </div>
        <div class="buttons">
          <button type="button" onClick={() => mayClose() && close()}>
            {t.back}
          </button>
          <button type="submit" class="primary">
            {t.save}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
