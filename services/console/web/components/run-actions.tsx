import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { call } from '../state/call.ts';
import { num, type Request, type Response, type Run } from '../state/calls.ts';
import { runAddress } from '../state/address.ts';
import { t } from '../texts/texts.ts';
import { ask, errorText, LinkedError } from './dialog.tsx';
import { Names } from './names.tsx';
import type { Notice } from './notice.tsx';
import { reasonText } from './wait-causes.tsx';
import { runNamedIn } from '../../../../shared/workflow/step-elsewhere.ts';
import { remark } from '../../../../shared/rerun/plan.ts';
import { BulkPlan, type ReadPlans } from '../plan/bulk-plan.tsx';
import { readRetryPlan } from '../plan/plan.tsx';
import { runSteps, type Steps, stepsOfEach } from '../actions/long-action.ts';

/** Cancels runs one after the other. */
export function cancelEach(runs: readonly Run[], skipsHandlers: boolean): Steps {
  return stepsOfEach(runs, async (run) => {
    const request = { instance_id: run.instance_id ?? '', node_group: run.job?.node_group ?? '' };
    const { outcome } = await call('JobService/CancelJob', { ...request, skip_handlers: skipsHandlers });
    if (outcome === 'CANCEL_OUTCOME_ALREADY_ENDED') return 'skipped';
    return outcome === 'CANCEL_OUTCOME_CANCELLING' ? 'stopping' : 'changed';
  });
}

/** Says what a cancel does, and lets the user leave out the handlers. */
export function CancelHelp({ skipsHandlers }: { skipsHandlers: Signal<boolean> }): JSX.Element {
  return (
    <>
      <p>{t.cancelHelp}</p>
      <label class="check">
        <input
          type="checkbox"
          checked={skipsHandlers.value}
          onChange={() => (skipsHandlers.value = !skipsHandlers.value)}
        />
        {t.skipHandlers}
      </label>
    </>
  );
}

/** Cancels runs after a confirmation. */
export function cancelRuns(runs: readonly Run[], done: () => void = () => undefined): void {
  const skipsHandlers = signal(false);
  ask({
    title: t.cancelTitle(runs.length),
    body: (
      <>
        <Names of={runs} />
        <CancelHelp skipsHandlers={skipsHandlers} />
      </>
    ),
    button: t.cancelRuns(runs.length),
    isDangerous: true,
    run: (_consent, progress) =>
      runSteps(progress, runs.length, cancelEach(runs, skipsHandlers.value), t.cancelled).finally(done),
  });
}

/** Moves a waiting run to the front of its group, and names the causes for which it still waits. */
export async function runNow(run: Run): Promise<Notice> {
  const request = { instance_id: run.instance_id ?? '', node_group: run.job?.node_group ?? '' };
  const { changed, causes = [] } = await call('JobService/RunNow', request);
  const text = changed === true ? t.moved : t.notMoved;
  if (causes.length === 0) return { text };
  return { text: `${text} ${t.stillWaits(causes.map(({ reason = '' }) => reasonText(reason)))}`, isBad: true };
}

type Retried = NonNullable<Response<'JobService/RetryJobs'>['jobs']>[number];

/** Returns the notification for the retry of one run. Throws unless it has started, so that its dialog keeps the input. */
function noticeOf(retried: Retried | undefined): Notice {
  const outcome = retried?.outcome;
  const id = retried?.new_instance_id ?? retried?.existing_instance_id ?? '';
  const link = id === '' ? undefined : { href: runAddress(id), text: t.openRun };
  if (outcome === 'RETRY_OUTCOME_ACCEPTED')
    return { text: `${t.runsAgain(1)} ${retried?.message ?? ''}`.trim(), ...(link && { link }) };
  if (outcome === 'RETRY_OUTCOME_ALREADY_RETRIED') throw new LinkedError(t.ranAgainBefore, link);
  if (outcome === 'RETRY_OUTCOME_DUPLICATE_IGNORED') throw new LinkedError(t.taskWaits, link);
  throw new LinkedError(retried?.message ?? t.nothingToRun, link);
}

/** Runs one ended run again, without a confirmation. */
export async function runAgain(run: Run, change: Partial<Request<'JobService/RetryJobs'>> = {}): Promise<Notice> {
  const request = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id ?? '', ...change };
  const { jobs } = await call('JobService/RetryJobs', request);
  return noticeOf(jobs?.[0]);
}

type Extent = Pick<Request<'JobService/RetryJobs'>, 'from_start' | 'only_failed'>;

/** Returns the fields of a retry that repeats everything, or only what has failed. */
export function extentOf(isFromStart: boolean): Extent {
  return isFromStart ? { from_start: true } : { only_failed: true };
}

/** The choice between going on from the failure, and repeating all. */
export function AgainChoice({ isFromStart }: { isFromStart: Signal<boolean> }): JSX.Element {
  return (
    <fieldset class="state-choice">
      <legend>{t.rerun.extent}</legend>
      {[false, true].map((value) => (
        <label key={String(value)} class="check">
          <input
            type="radio"
            name="extent"
            checked={isFromStart.value === value}
            onChange={() => (isFromStart.value = value)}
          />
          {value ? t.rerun.fromStart : t.rerun.onlyFailed}
        </label>
      ))}
    </fieldset>
  );
}

/** Runs ended runs again after a confirmation, oldest first. A step whose workflow is among them runs with that. */
export function runSeveralAgain(
  given: readonly Run[],
  done: () => void,
  names = <Names of={given} />,
  isFromStart = signal(false),
): void {
  const ids = new Set(given.map(({ instance_id: id }) => id));
  const runs = given
    .filter(({ parent, job }) => !ids.has(parent ?? runNamedIn(job?.task_id ?? '')))
    .toSorted((a, b) => num(a.created_at) - num(b.created_at));
  const hasFailed = ({ state }: Run): boolean => state !== 'INSTANCE_STATE_SUCCEEDED';
  const extentFor = (run: Run): Extent => extentOf(!hasFailed(run) || isFromStart.value);
  const force = signal(false);
  // Only these are forced. Another run may get a reason from the retry before it, such as one of the same period.
  const refused = new Set<Run>();
  const read: ReadPlans = async (take) => {
    refused.clear();
    for (const run of runs) {
      const plan = await readRetryPlan(run, extentFor(run)).catch((error: unknown) => remark('NOTE', errorText(error)));
      if (!take(run, plan)) return;
      if (plan.some((row) => row.force_reason)) refused.add(run);
    }
  };
  ask({
    key: 'again',
    title: t.againTitle(runs.length),
    body: (
      <>
        {names}
        {!runs.every(hasFailed) && (
          <p class="warn">{t.repeatsSucceeded(runs.filter((run) => !hasFailed(run)).length)}</p>
        )}
        {runs.some(hasFailed) && <AgainChoice isFromStart={isFromStart} />}
        <BulkPlan {...{ read, isFromStart, force }} />
      </>
    ),
    button: t.runAgain,
    run: (_consent, progress) => {
      const again = (run: Run): Promise<Notice> =>
        runAgain(run, { ...extentFor(run), force: force.value && refused.has(run) });
      const [only] = runs.length === 1 ? runs : [];
      const steps = stepsOfEach(runs, (run) => again(run).then(() => 'changed'));
      return (only ? again(only) : runSteps(progress, runs.length, steps, t.runsAgain)).finally(done);
    },
  });
}
