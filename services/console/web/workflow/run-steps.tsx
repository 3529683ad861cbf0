import { stepOfPart } from '../../../../shared/workflow/changed-steps.ts';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { onlyStepElsewhere } from '../../../../shared/workflow/step-elsewhere.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { Menu } from '../actions/menu.tsx';
import { type StepChoice, stepRepairs } from '../actions/workflow-repairs.ts';
import { ActionButton, ask, errorText } from '../components/dialog.tsx';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { notify } from '../components/notice.tsx';
import { isLive } from '../components/run-table.tsx';
import { badStates, stateOf, StateMark, type StateName } from '../components/state.tsx';
import { Block } from '../components/text.tsx';
import { addressOf, runAddress } from '../state/address.ts';
import type { Run } from '../state/calls.ts';
import { useWatch, type Watched } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { confirmStepAction, changeWorkflow } from './step-actions.tsx';
import { knownSteps, type KnownSteps, runningSteps, type ShownStep } from './shown-steps.ts';
import { StepDetails } from './step-details.tsx';
import { StepLogs } from './step-logs.tsx';
import { StepTimeline } from './step-timeline.tsx';
import { StepLimit, Steps } from './steps-view.tsx';
import { decisionOf, WaitCard, waitOf } from './waits.tsx';
import { changeTexts } from '../texts/change-texts.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** Maximum pages of parts. Long results can fill a page before its row limit. */
const maxPartPages = 4;
/** Maximum results that are read one by one, because a list has only their beginning. */
const maxLargeResults = 8;
/** Maximum failures shown in full. Further ones appear only in the drawing. */
const maxShownFailures = 5;
/** Maximum waits shown in full. Further ones have their cards on the pages of their runs. */
const maxShownWaits = 10;

/** Whether the state of another step depends on the result of this one. */
function isNeeded(run: Run, part: Run): boolean {
  const name = stepOfPart(part.job?.task_id ?? '');
  return (run.job?.workflow?.steps ?? []).some(
    ({ input, for_each: each, after = [] }) =>
      input === name ||
      each?.step === name ||
      after.some(({ step, conditions }) => step === name && conditions?.length),
  );
}

/** Watches the parts of a workflow run and derives the states of its steps. */
function useKnownSteps(run: Run): { watched: Watched<unknown>; known: KnownSteps; isComplete: boolean } {
  const id = run.instance_id ?? '';
  const request = { parent: id, page_size: 1_000, with_steps: true };
  const first = useWatch('AdminService/ListInstances', request);
  const parts = [...(first.data?.instances ?? [])];
  let next = first.data?.next_page_token;
  for (let page = 1; page < maxPartPages; page++) {
    const further = useWatch('AdminService/ListInstances', next ? { ...request, page_token: next } : undefined);
    parts.push(...(further.data?.instances ?? []));
    next = next && further.data?.next_page_token;
  }
  const large = parts.filter((part) => part.truncated && stateOf(part) === 'SUCCEEDED' && isNeeded(run, part));
  for (let at = 0; at < maxLargeResults; at++) {
    const part = large[at];
    const whole = useWatch(
      'AdminService/GetInstance',
      part && { instance_id: part.instance_id ?? '', without_payload: true },
    );
    if (part) parts[parts.indexOf(part)] = { ...part, message: whole.data?.instance?.message ?? '' };
  }
  // A proxy has no parts. Its step is a job of another group.
  const step = first.data && parts.length === 0 ? onlyStepElsewhere((run.job ?? {}) as Job) : undefined;
  const name = step?.name ?? '';
  const there = { node_group: step?.job?.node_group ?? '', task_id: `${run.parent ?? id}/${name}`, page_size: 1 };
  for (const job of useWatch('AdminService/ListInstances', step && there).data?.instances ?? [])
    parts.push({ ...job, job: { ...job.job, task_id: name } });
  return { watched: first, known: knownSteps(parts, run.job?.rerun), isComplete: !next };
}

/** Shows the failed steps with their actions, then all steps of the run with their states. */
export function RunSteps({ run }: { run: Run }): JSX.Element {
  const { watched, known, isComplete } = useKnownSteps(run);
  const workflow = withItemSteps((run.job?.workflow as Workflow | undefined) ?? {});
  const { steps, failed } = runningSteps(workflow, known, isLive(run));
  const handled = steps.filter((each) => badStates.includes(each.state as StateName) && !failed.includes(each));
  const { message = '' } = run;
  // Hide the run's message if it only repeats the beginnings of these errors.
  const isKnown = failed.some((each) => message.includes(`${each.name}: `) || message === each.run?.message);
  // An ended part is retried only through its parent run.
  const mayDecide = isLive(run) || (run.parent === undefined && run.retried_as === undefined);
  const decide: Decide | undefined = mayDecide
    ? (choice, name) => confirmStepAction(run, workflow, known, choice, name)
    : undefined;
  return (
    <Loaded watched={watched}>
      {() => (
        <>
          {!isLive(run) && message !== '' && !isKnown && (
            <div class={badStates.includes(stateOf(run)) ? 'result bad' : 'result'}>
              <Block text={t.runMessage(message)} />
            </div>
          )}
          {isLive(run) && failed.length > 0 && workflow.on_failure === 'FAILURE_ACTION_HOLD' && (
            <p class="warn">{t.workflow.waitsForDecision}</p>
          )}
          <Waits steps={steps} />
          {failed.slice(0, maxShownFailures).map((each) => (
            <Failure key={each.name} shown={each} run={run} decide={decide} />
          ))}
          {handled.slice(0, maxShownFailures).map((each) => (
            <Failure key={each.name} shown={each} run={run} decide={undefined} />
          ))}
          {failed.length > maxShownFailures && <p class="hint">{t.andMore(failed.length - maxShownFailures)}</p>}
          <section>
            <h2>{t.workflow.steps}</h2>
            <Tally run={run} known={known} />
            <StepLimit workflow={workflow} />
            {!isComplete && <p class="hint">{t.workflow.notAll}</p>}
            <AllSteps run={run} steps={steps} known={known} decide={decide} />
          </section>
          <StepTimeline run={run} steps={steps} />
          {denialReason('AdminService/ListLogs', run.job?.node_group) === undefined && (
            <StepLogs run={run} steps={steps} />
          )}
        </>
      )}
    </Loaded>
  );
}

/** Shows the steps that wait, and the approvals that are over. Open approvals come first. */
function Waits({ steps }: { steps: readonly ShownStep[] }): JSX.Element {
  const waits = steps.flatMap((shown) => {
    const { name, run, state } = shown;
    const wait = waitOf(shown);
    const rank = state === 'WAITING' ? Number(!wait?.approval) : 2;
    return run && wait && (state === 'WAITING' || wait.approval) ? [{ name, run, wait, rank }] : [];
  });
  return (
    <>
      {waits
        .toSorted((a, b) => a.rank - b.rank)
        .slice(0, maxShownWaits)
        .map(({ name, run, wait }) => (
          <WaitCard key={name} run={run} wait={wait} step={name} />
        ))}
      {waits.length > maxShownWaits && <p class="hint">{t.andMore(waits.length - maxShownWaits)}</p>}
    </>
  );
}

type Decide = (choice: StepChoice, step: string) => void;

interface DecideProps {
  run: Run;
  /** Opens the dialog for an action on a step. Undefined if this run allows none. */
  decide: Decide | undefined;
}

function AllSteps(props: DecideProps & { steps: readonly ShownStep[]; known: KnownSteps }): JSX.Element {
  const { run, steps, known, decide } = props;
  const [opened, open] = useState<string | undefined>(undefined);
  const decided = new Set([...(known.rerun.succeeded_steps ?? []), ...(known.rerun.skipped_steps ?? [])]);
  const shown = steps.find(({ name }) => name === opened);
  // In a live run only failed steps can be retried, and these have buttons of their own.
  const again = ({ name }: ShownStep): JSX.Element | null =>
    decide === undefined || isLive(run) || !(known.runs.has(name) || decided.has(name)) ? null : (
      <ActionButton
        method="JobService/RetryJobs"
        group={run.job?.node_group}
        class="quiet icon-only"
        title={t.workflow.fromHere}
        onClick={() => decide('fromHere', name)}
      >
        <Icon name="again" />
        <span class="unseen">{t.workflow.fromHereTitle(name)}</span>
      </ActionButton>
    );
  return (
    <>
      <Steps steps={steps} open={({ name }) => open(name)} action={again} />
      {shown && <StepDetails shown={shown} group={run.job?.node_group ?? ''} close={() => open(undefined)} />}
    </>
  );
}

/** Shows the number of steps in each state, and whether the workflow is held. */
function Tally({ run, known: { runs, isHeld } }: { run: Run; known: KnownSteps }): JSX.Element {
  const byState = new Map<string, Run[]>();
  for (const each of runs.values()) byState.set(stateOf(each), [...(byState.get(stateOf(each)) ?? []), each]);
  const change = isHeld ? 'WORKFLOW_CHANGE_RELEASE' : 'WORKFLOW_CHANGE_HOLD';
  const toggle = (): void => {
    if (isHeld)
      return ask({
        title: changeTexts.releaseTitle(shownTaskId(run.job)),
        body: <p>{changeTexts.releaseHelp}</p>,
        button: t.workflow.release,
        run: () => changeWorkflow(run, { change }),
      });
    changeWorkflow(run, { change }).then(notify, (error: unknown) => notify({ text: errorText(error), isBad: true }));
  };
  return (
    <div class="tally">
      {[...byState].map(([state, [first, ...more]]) => (
        <span key={state}>
          {first && <StateMark run={first} />} {more.length + 1}
        </span>
      ))}
      {runs.size > 1 && <a href={addressOf('runs', { parent: run.instance_id })}>{t.allParts}</a>}
      {isLive(run) && isHeld && <span class="warn">{t.workflow.isHeld}</span>}
      {stateOf(run) === 'EXECUTING' && (
        <ActionButton
          method="JobService/ChangeWorkflow"
          group={run.job?.node_group}
          class="small"
          title={t.workflow.holdHelp}
          onClick={toggle}
        >
          {isHeld ? t.workflow.release : t.workflow.hold}
        </ActionButton>
      )}
    </div>
  );
}

function Failure({ shown, run, decide }: DecideProps & { shown: ShownStep }): JSX.Element {
  const { name, error = '', run: failed = { state: 'INSTANCE_STATE_FAILED', message: error } } = shown;
  return (
    <section class={shown.state === 'CANCELLED' ? 'failed-step result' : 'failed-step result bad'}>
      <h2>
        <StateMark run={failed} />{' '}
        {failed.instance_id === undefined ? name : <a href={runAddress(failed.instance_id)}>{name}</a>}
      </h2>
      {(failed.message ?? '') !== '' && !decisionOf(failed, waitOf(shown)) && (
        <Block text={t.runMessage(failed.message ?? '')} />
      )}
      {decide && (
        <Menu
          label={t.workflow.repairStep}
          name={`${t.workflow.repairStep} ${name}`}
          actions={stepRepairs(run, (choice) => decide(choice, name))}
        />
      )}
    </section>
  );
}
