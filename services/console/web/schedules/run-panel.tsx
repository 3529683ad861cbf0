import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';
import { Fact } from '../components/fact.tsx';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { onDemand, WithWorkflows } from '../components/on-demand.tsx';
import { isLive } from '../components/run-table.tsx';
import { badStates, stateOf, StateMark } from '../components/state.tsx';
import { Block, Elapsed, Time } from '../components/text.tsx';
import { runAddress, setQuery } from '../state/address.ts';
import { num, type Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';

const WithLog = onDemand(() => import('../components/log.tsx'));

/** Shows a run in the panel, or closes the panel. The filters of the previous log do not apply to the next one. */
function showInPanel(id: string | undefined): void {
  setQuery({ run: id, attempt: undefined, level: undefined, find: undefined, step: undefined });
}

/** Handles the click on a link to a run. With a modifier key, the browser opens the page of the run as usual. */
export function openRunPanel(event: MouseEvent, id: string): void {
  if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  showInPanel(id);
}

/** The result and the log of a step or run, beside the grid. The grid stays usable. */
export function RunPanel({ id, column }: { id: string; column: string | undefined }): JSX.Element {
  const found = useWatch('AdminService/GetInstance', { instance_id: id, with_steps: true });
  const run = found.data?.instance;
  const panel = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => panel.current?.focus({ preventScroll: true }), []);
  const close = (): void => {
    const cell = document.querySelector<HTMLElement>('.run-grid [aria-current]');
    showInPanel(undefined);
    cell?.focus();
  };
  return (
    <div
      ref={panel}
      class="side-panel"
      role="complementary"
      aria-label={t.log}
      tabIndex={-1}
      onKeyDown={({ key, target }) => key === 'Escape' && !(target as Element).closest('dialog') && close()}
    >
      <header>
        <h2>
          <span class="name">{shownTaskId(run?.job)}</span> {column && <span class="tag">{column}</span>}
        </h2>
        <a class="button" href={runAddress(id)}>
          {t.openRun}
        </a>
        <button type="button" class="quiet icon-only" aria-label={t.close} onClick={close}>
          <Icon name="cross" />
        </button>
      </header>
      <Loaded watched={found}>{() => run && <RunSummary run={run} />}</Loaded>
    </div>
  );
}

function RunSummary({ run }: { run: Run }): JSX.Element {
  const { instance_id: id = '', job = {}, message = '' } = run;
  const attempts = num(run.attempt);
  const denial = run.erased ? changeTexts.erased : denialReason('AdminService/ListLogs', job.node_group);
  if (job.workflow !== undefined) return <WithWorkflows>{({ RunSteps }) => <RunSteps run={run} />}</WithWorkflows>;
  return (
    <>
      <dl class="facts">
        <Fact name={t.state}>
          <StateMark run={run} />
        </Fact>
        {attempts > 0 && (
          <Fact name={t.took}>
            <Elapsed from={num(run.last_assigned_at)} to={num(run.ended_at)} />
          </Fact>
        )}
        {attempts > 1 && <Fact name={t.tries}>{attempts}</Fact>}
        {!isLive(run) && (
          <Fact name={t.ended}>
            <Time at={num(run.ended_at)} />
          </Fact>
        )}
      </dl>
      {message !== '' && (
        <div class={badStates.includes(stateOf(run)) ? 'result bad' : 'result'}>
          <Block text={t.runMessage(message)} />
        </div>
      )}
      {denial === undefined ? (
        <WithLog>{({ Log }) => <Log id={id} attempts={attempts} isLive={isLive(run)} />}</WithLog>
      ) : (
        <p class="hint">{denial}</p>
      )}
    </>
  );
}
