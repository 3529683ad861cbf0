import type { JSX } from 'preact';
import { Loaded } from '../components/loaded.js';
import { Log } from '../components/log.js';
import { isLive } from '../components/run-table.js';
import { StateMark, stateOf } from '../components/state.js';
import { Block } from '../components/text.js';
import { WaitCauses } from '../components/wait-causes.js';
import { runAddress } from '../state/address.js';
import { call } from '../state/call.js';
import { num } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { denialReason } from '../state/session.js';
import { f } from '../texts/form-texts.js';
import { t } from '../texts/texts.js';
import { show } from './shown-dialog.js';
import type { Problem } from './problems.js';
import type { Values } from './values.js';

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
