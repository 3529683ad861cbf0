import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { RepeatWarning } from '../components/ask-again.tsx';
import { ask } from '../components/dialog.tsx';
import { PayloadField } from '../components/payload.tsx';
import { AgainChoice, extentOf, runAgain } from '../components/run-actions.tsx';
import { stateOf } from '../components/state.tsx';
import { fromBase64, textOfBytes, toBase64 } from '../payload.ts';
import { PlanOf, readRetryPlan } from '../plan/plan.tsx';
import { type Coverage, CoverageChoice, coverageFields } from '../schedules/coverage-choice.tsx';
import { call } from '../state/call.ts';
import type { Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';

interface PayloadForm {
  run: Run;
  text: Signal<string>;
  isBinary: boolean;
  isFromStart: Signal<boolean>;
  /** Undefined unless the run is that of a period. */
  coverage: Signal<Coverage> | undefined;
}

/** Opens a dialog for a new payload, and runs the job again with it. */
export async function askPayload(run: Run): Promise<void> {
  const stored = textOfBytes(fromBase64(run.job?.payload ?? ''));
  const [text, isFromStart] = [signal(stored ?? ''), signal(stateOf(run) === 'SUCCEEDED')];
  const coverage = (await isForPeriod(run)) ? signal<Coverage>(undefined) : undefined;
  ask({
    title: t.withOtherPayload,
    body: <PayloadBody {...{ run, text, isFromStart, coverage }} isBinary={stored === undefined} />,
    button: t.runAgain,
    run: (consent) =>
      runAgain(run, {
        ...(coverage && coverageFields(coverage.value)),
        ...(coverage?.value !== 'sample' && extentOf(isFromStart.value)),
        ...consent,
        payload: toBase64(text.value),
      }),
  });
}

/** Whether the schedule of a run has each period once. Only then does the JobTracker accept `whole_period`. */
async function isForPeriod({ instance_id = '', job, period }: Run): Promise<boolean> {
  if (!period || job?.sample) return false;
  const request = { instance_id, node_group: job?.node_group ?? '', whole_period: true, dry_run: true, force: true };
  return call('JobService/RetryJobs', request).then(
    () => true,
    () => false,
  );
}

/** Asks what the payload is for and whether the work that was done is kept, and shows the plan for the answer. */
function PayloadBody({ run, text, isBinary, isFromStart, coverage }: PayloadForm): JSX.Element {
  return (
    <>
      {isBinary && <p class="hint">{t.binaryPayload}</p>}
      <PayloadField value={text.value} onChange={(next) => (text.value = next)} />
      {coverage && <CoverageChoice coverage={coverage} />}
      {coverage?.value !== 'sample' && (
        <>
          {stateOf(run) === 'SUCCEEDED' ? <RepeatWarning run={run} /> : <AgainChoice isFromStart={isFromStart} />}
          <PlanOf key={String(isFromStart.value)} read={() => readRetryPlan(run, extentOf(isFromStart.value))} />
        </>
      )}
    </>
  );
}
