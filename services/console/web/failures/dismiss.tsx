import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { maxTime } from '../../../../shared/job/field-checks.ts';
import { justAfterLatest } from '../components/bulk-actions.tsx';
import { ask } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { groupsOf, Names } from '../components/names.tsx';
import { notify } from '../components/notice.tsx';
import { call } from '../state/call.ts';
import type { Request, Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import {
  type Effect,
  pagesOf,
  runsOfAllPages,
  runSteps,
  type Steps,
  stepsOfEach,
  stepsOfPages,
} from '../actions/long-action.ts';

export type DismissFilter = Pick<
  Request<'JobService/DismissFailures'>,
  'task_id' | 'type' | 'task_tracker' | 'cause' | 'ended_from' | 'ended_before'
>;

export function NoteField({ note }: { note: Signal<string> }): JSX.Element {
  const { note: label, noteHint } = t.failures;
  return (
    <TextField name="note" label={label} hint={noteHint} value={note.value} onChange={(text) => (note.value = text)} />
  );
}

function askToDismiss(runs: readonly Run[], dismiss: (note: string) => Steps, onDone?: () => void): void {
  if (runs.length === 0) return notify({ text: t.failures.nothingOpen });
  const note = signal('');
  ask({
    title: t.failures.dismissTitle(runs.length),
    body: (
      <>
        <Names of={runs} />
        <p>{t.failures.dismissHelp}</p>
        <NoteField note={note} />
      </>
    ),
    button: t.failures.dismiss,
    run: (_consent, progress) =>
      runSteps(progress, runs.length, dismiss(note.value), t.failures.dismissed).finally(onDone),
  });
}

function changeEach(runs: readonly Run[], change: { note: string } | { undo: true }): Steps {
  return stepsOfEach(runs, async ({ instance_id = '', job }): Promise<Effect> => {
    const { instances } = await call('JobService/DismissFailures', {
      instance_id,
      node_group: job?.node_group ?? '',
      ...change,
    });
    return instances ? 'changed' : 'skipped';
  });
}

/** Dismisses the failures of these runs after a confirmation. */
export function dismissRuns(runs: readonly Run[], onDone?: () => void): void {
  askToDismiss(runs, (note) => changeEach(runs, { note }), onDone);
}

/** Opens the dismissed failures of these runs again after a confirmation. */
export function undoDismissals(runs: readonly Run[], onDone?: () => void): void {
  if (runs.length === 0) return notify({ text: t.nothingFits });
  ask({
    title: t.failures.reopenTitle(runs.length),
    body: (
      <>
        <Names of={runs} />
        <p>{t.failures.reopenHelp}</p>
      </>
    ),
    button: t.failures.reopen,
    run: (_consent, progress) =>
      runSteps(progress, runs.length, changeEach(runs, { undo: true }), t.failures.reopened).finally(onDone),
  });
}

/** Counts the open failures that match a filter, and dismisses them after a confirmation. No groups means all groups. */
export async function dismissAll(groups: readonly string[], filter: DismissFilter): Promise<void> {
  // The server takes no request without a filter.
  const counting = { ...filter, ended_before: filter.ended_before || maxTime, dry_run: true };
  const found = await runsOfAllPages('JobService/DismissFailures', groups, counting);
  // The user has not confirmed the runs that fail meanwhile.
  const counted = { ...filter, ended_before: justAfterLatest(found, 'ended_at') };
  askToDismiss(found, (note) =>
    stepsOfPages(pagesOf('JobService/DismissFailures', groupsOf(found), { ...counted, note })),
  );
}
