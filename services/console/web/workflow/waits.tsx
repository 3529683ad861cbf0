import type { JSX } from 'preact';
import { SendButtons, UnreadMessages } from './run-messages.tsx';
import { type Decision, decisionSignal, readDecision } from '../../../../shared/workflow/decision.ts';
import { readJournal } from '../../../../shared/workflow/journal.ts';
import { ask } from '../components/dialog.tsx';
import { isLive } from '../components/run-table.tsx';
import { stateOf, StateMark } from '../components/state.tsx';
import { Block, RelativeTime, Time } from '../components/text.tsx';
import { prettyJson } from '../payload.ts';
import { runAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { type Job, num, type Run } from '../state/calls.ts';
import { denialReason } from '../state/session.ts';
import { waitTexts } from '../texts/wait-texts.ts';
import type { ShownStep } from './shown-steps.ts';
import { nameOfRuns, readOuterRuns } from './outer-run.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';
import '../style/workflows.css';

type Wait = NonNullable<Job['wait']>;

/** Returns the wait of a step that has begun. The run of a step for each item is a workflow of waits instead. */
export function waitOf({ step, run }: ShownStep): Wait | undefined {
  return run?.job?.type === 'lts.wait' ? (step.job?.wait as Wait | undefined) : undefined;
}

/** Returns the decision about the run of a wait. Until a worker has ended the run, it is a signal. */
export function decisionOf(run: Run, wait: Wait | undefined): Decision | undefined {
  return wait?.approval ? readDecision(run.run_state?.signals?.[decisionSignal] ?? run.message ?? '') : undefined;
}

/** Words the decision about a step. Undefined if there is none. */
export function decisionText(shown: ShownStep): string | undefined {
  const decided = shown.run && decisionOf(shown.run, waitOf(shown));
  return decided && waitTexts()[decided.decision](decided.by);
}

/** Says what a wait needs. */
export function waitTitle({ approval, signal }: Wait): string {
  const words = waitTexts();
  return approval ? words.asks : signal ? words.awaitsSignal(signal) : words.pauses;
}

/**
 * Shows the run of a wait with its question, and its deadline or decision. Other waits than approvals are shown only while
 * they wait.
 *
 * @param props.step name of the step, on the page of its workflow
 */
export function WaitCard({ run, wait, step }: { run: Run; wait: Wait; step?: string }): JSX.Element | null {
  const words = waitTexts();
  const decided = decisionOf(run, wait);
  const waits = stateOf(run) === 'WAITING' && decided === undefined;
  if (!waits && !wait.approval) return null;
  const title = waits ? waitTitle(wait) : decided ? words[decided.decision](decided.by) : words.asked;
  const name = step ?? shownTaskId(run.job);
  return (
    <section class={waits && wait.approval ? 'wait asks' : 'wait'} aria-label={name}>
      <h2>
        {step !== undefined && (
          <>
            <StateMark run={run} /> <a href={runAddress(run.instance_id ?? '')}>{step}</a>
          </>
        )}
        <span>{title}</span>
      </h2>
      {wait.text && <p class="question">{wait.text}</p>}
      {waits && <Deadline at={num(run.due_at)} wait={wait} />}
      {decided?.comment && <blockquote class="question">{decided.comment}</blockquote>}
      {decided && (
        <p class="soft">
          <Time at={Date.parse(decided.at) || 0} />
        </p>
      )}
      {step !== undefined && !decided && !isLive(run) && run.message && <p class="soft">{run.message}</p>}
      {waits && wait.approval && <Buttons run={run} wait={wait} name={name} />}
      {waits && !wait.approval && wait.signal && <SendButtons run={run} wait={{ signals: [wait.signal] }} />}
    </section>
  );
}

/** The buttons of an approval, or the role that the viewer lacks for them. */
function Buttons({ run, wait, name }: { run: Run; wait: Wait; name: string }): JSX.Element {
  const denial = denialReason('JobService/ChangeWorkflow', run.job?.node_group);
  if (denial !== undefined) return <p class="hint">{denial}</p>;
  return (
    <div class="buttons">
      {(['approve', 'reject'] as const).map((choice) => (
        <button
          key={choice}
          type="button"
          class={choice === 'approve' ? 'primary' : ''}
          onClick={({ detail: clicks }) => clicks < 2 && void confirmDecision(run, wait, name, choice)}
        >
          {waitTexts()[choice]}…
        </button>
      ))}
    </div>
  );
}

function Deadline({ at, wait }: { at: number; wait: Wait }): JSX.Element {
  const words = waitTexts();
  const isPause = !wait.approval && !wait.signal;
  return (
    <p class="soft">
      {isPause ? words.until : words.deadline} <Time at={at} /> (<RelativeTime at={at} />)
      {!isPause && ` · ${wait.succeed_on_timeout ? words.thenSucceeds : words.thenFails}`}
    </p>
  );
}

/** Asks for a comment, and decides about the very run that the page shows. */
async function confirmDecision(run: Run, wait: Wait, name: string, choice: 'approve' | 'reject'): Promise<void> {
  const workflow = nameOfRuns(await readOuterRuns(run.parent));
  const words = waitTexts();
  const isApproved = choice === 'approve';
  let comment = '';
  ask({
    title: words[`${choice}Title`](workflow === '' ? name : words.stepOf(name, workflow)),
    body: (
      <>
        {wait.text && <p class="question">{wait.text}</p>}
        <label class="wide">
          <span>{words.comment}</span>
          <textarea
            name="comment"
            rows={3}
            maxLength={4_000}
            onInput={(event) => (comment = event.currentTarget.value)}
          />
          <small>{words.isFinal}</small>
        </label>
      </>
    ),
    button: words[choice],
    isDangerous: !isApproved,
    run: async () => {
      const which = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id ?? '' };
      const change = isApproved ? 'WORKFLOW_CHANGE_APPROVE' : 'WORKFLOW_CHANGE_REJECT';
      await call('JobService/ChangeWorkflow', { ...which, change, comment });
      return { text: (isApproved ? words.approved : words.rejected)('') };
    },
  });
}

/** Shows the messages, checkpoint and signals of a run. Only viewers who may see payloads get them. */
export function RunState({ run }: { run: Run }): JSX.Element | null {
  const { run_state: state, instance_id: id = '' } = run;
  if (!state) return null;
  const isDurable = readJournal(state.checkpoint) !== undefined;
  return (
    <>
      <UnreadMessages key={id} id={id} />
      <StoredValues state={state} checkpoint={isDurable ? '' : (state.checkpoint ?? '')} />
    </>
  );
}

function StoredValues({ state, checkpoint }: { state: Run['run_state']; checkpoint: string }): JSX.Element | null {
  const words = waitTexts();
  const signals = Object.entries(state?.signals ?? {}).filter(([name]) => name !== decisionSignal);
  if (checkpoint === '' && signals.length === 0) return null;
  return (
    <section class="details">
      {checkpoint !== '' && (
        <div>
          <h2>{words.checkpoint}</h2>
          <Block text={prettyJson(checkpoint) ?? checkpoint} />
        </div>
      )}
      {signals.length > 0 && (
        <div>
          <h2>{words.signals}</h2>
          <dl class="pairs">
            {signals.map(([name, value]) => (
              <div key={name}>
                <dt>{state?.unseen_signals?.includes(name) ? words.unseenSignal(name) : name}</dt>
                <dd>{value && <Block text={value} />}</dd>
              </div>
            ))}
          </dl>
        </div>
      )}
    </section>
  );
}
