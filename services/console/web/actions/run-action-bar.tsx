import type { JSX } from 'preact';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';
import { readJournal } from '../../../../shared/workflow/journal.ts';
import { askAgain } from '../components/ask-again.tsx';
import { ask } from '../components/dialog.tsx';
import { cancelRuns, runNow } from '../components/run-actions.tsx';
import { isLive } from '../components/run-table.tsx';
import { stateOf } from '../components/state.tsx';
import { dismissRuns, undoDismissals } from '../failures/dismiss.tsx';
import { failureStateOf } from '../failures/failure-state.tsx';
import type { Run } from '../state/calls.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import type { Action } from './action.tsx';
import { ActionBar } from './action-bar.tsx';
import { duplicateAction } from './duplicate.ts';
import { eraseAction } from './erase.tsx';
import { workflowRepairs } from './workflow-repairs.ts';
import { askPayload } from './ask-payload.tsx';
import { runAddress } from '../state/address.ts';

interface RunActionsProps {
  run: Run;
  /** The runs around this one, the innermost first. Undefined while they are being read. */
  outer: readonly Run[] | undefined;
}

/** The actions on the page of a run. */
export function RunActions({ run, outer }: RunActionsProps): JSX.Element | null {
  if (isLive(run)) return <LiveRunActions run={run} />;
  // The main action of a step depends on its workflow.
  return outer === undefined ? null : <EndedRunActions run={run} outer={outer} />;
}

function LiveRunActions({ run }: { run: Run }): JSX.Element {
  const group = run.job?.node_group;
  const { approval, signal } = run.job?.wait ?? {};
  // Only its signal or decision ends such a wait early.
  const mayHurry = stateOf(run) === 'READY' || (stateOf(run) === 'WAITING' && !approval && !signal);
  const awaitsSignal = readJournal(run.run_state?.checkpoint)?.entries.some(
    ({ until, signals }) => until !== undefined && signals?.length,
  );
  const hurry: Action = { label: t.runNow, method: 'JobService/RunNow', group, run: () => askRunNow(run) };
  const cancel: Action = {
    label: t.cancel,
    icon: 'ban',
    method: 'JobService/CancelJob',
    group,
    isDangerous: true,
    run: () => cancelRuns([run]),
  };
  const duplicate = duplicateAction(run.job, run.instance_id);
  if (mayHurry && !awaitsSignal) return <ActionBar main={hurry} more={[duplicate, cancel]} isPrimary />;
  return <ActionBar main={cancel} more={[mayHurry && hurry, duplicate]} />;
}

function EndedRunActions({ run, outer }: { run: Run; outer: readonly Run[] }): JSX.Element {
  const hasFailed = stateOf(run) !== 'SUCCEEDED';
  const retry = { method: 'JobService/RetryJobs', group: run.job?.node_group } as const;
  const dismissal = { ...retry, method: 'JobService/DismissFailures' } as const;
  const state = failureStateOf(run);
  const repairs = workflowRepairs(run, outer);
  // Beside the repairs of a workflow, the other retries say that they leave it as it is.
  const labels = repairs
    ? t.workflow.alone
    : { again: t.runAgain, startOver: t.rerun.startOver, withPayload: t.withOtherPayload };
  const again: Action = {
    ...retry,
    label: labels.again,
    help: hasFailed ? t.rerun.onlyFailed : t.rerun.fromStart,
    run: () => askAgain(run, hasFailed),
  };
  const others = [
    hasFailed && { ...retry, label: labels.startOver, help: t.rerun.fromStart, run: () => askAgain(run, false) },
    { ...retry, label: labels.withPayload, run: () => askPayload(run) },
    state === 'OPEN' && { ...dismissal, label: t.failures.dismiss, run: () => dismissRuns([run]) },
    state === 'DISMISSED' && { ...dismissal, label: t.failures.reopen, run: () => undoDismissals([run]) },
    duplicateAction(run.job, run.instance_id),
    run.parent === undefined && eraseAction(run),
  ];
  if (repairs) return <ActionBar {...repairs} more={[...repairs.more, again, ...others]} />;
  // A failure stays open or dismissed if its retry was cancelled.
  const isSettled =
    state !== 'OPEN' && state !== 'DISMISSED' && (run.repaired === true || run.retried_as !== undefined);
  const openRetry = run.retried_as !== undefined && { label: t.openRetry, href: runAddress(run.retried_as) };
  if (isSettled) return <ActionBar main={openRetry} more={[again, ...others]} />;
  return (
    <ActionBar main={{ ...again, icon: 'again' }} more={others} isPrimary={hasFailed && (state ?? 'OPEN') === 'OPEN'} />
  );
}

function askRunNow(run: Run): void {
  const title = changeTexts.runNowTitle(shownTaskId(run.job));
  ask({ title, body: <p>{changeTexts.hurryHelp}</p>, button: t.runNow, run: () => runNow(run) });
}
