import type { JSX } from 'preact';
import { Loaded } from '../components/loaded.tsx';
import { Log } from '../components/log.tsx';
import { isLive } from '../components/run-table.tsx';
import { StateMark, stateOf } from '../components/state.tsx';
import { Block } from '../components/text.tsx';
import { WaitCauses } from '../components/wait-causes.tsx';
import { runAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { show } from './shown-dialog.tsx';
import type { Problem } from './problems.ts';
import type { Values } from './values.ts';

/** Submits a single job, and follows its run in a dialog, so that the form stays as it is. */
export async function runTrial(job: Values): Promise<Problem | undefined> {
  const { result = {} } = await call('JobService/SubmitJob', { job });
  if (result.outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY') return { path: '', text: f.storedLocally };
  show(f.runOnce, <Trial id={result.instance_id ?? ''} />);
  return undefined;
}

function Trial({ id }: { id: string }): JSX.Element {
  const found = useWatch('AdminService/GetInstance', { instance_id: id });
  return (
    <Loaded watched={found}>
      {({ instance: run = {} }) => (
        <>
          <p class="hint">{f.runOnceHelp}</p>
          <p class="tally" role="status">
            <StateMark run={run} />
            <a href={runAddress(id)} target="_blank" rel="noopener">
              {t.openRun}
            </a>
          </p>
          {isLive(run) && stateOf(run) !== 'EXECUTING' && <WaitCauses id={id} job={run.job ?? {}} />}
          {!isLive(run) && run.message && <Block text={run.message} />}
          {num(run.attempt) > 0 && denialReason('AdminService/ListLogs', run.job?.node_group) === undefined && (
            <Log id={id} attempts={num(run.attempt)} isLive={isLive(run)} />
          )}
        </>
      )}
    </Loaded>
  );
}
