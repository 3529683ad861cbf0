import { ask } from '../components/dialog.tsx';
import { groupsOf, Names } from '../components/names.tsx';
import { notify } from '../components/notice.tsx';
import { call } from '../state/call.ts';
import type { Run } from '../state/calls.ts';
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

function askToRunNow(runs: readonly Run[], move: () => Steps, onDone?: () => void): void {
  if (runs.length === 0) return notify({ text: t.failures.noBackoffs });
  ask({
    title: t.failures.runNowTitle(runs.length),
    body: (
      <>
        <Names of={runs} />
        <p>{t.inGroups(groupsOf(runs))}</p>
        <p>{t.failures.runNowHelp}</p>
      </>
    ),
    button: t.runNow,
    run: (_consent, progress) => runSteps(progress, runs.length, move(), t.failures.movedAhead).finally(onDone),
  });
}

/** Ends the backoffs of these runs after a confirmation. */
export function runBackoffsNow(runs: readonly Run[], onDone?: () => void): void {
  const move = async ({ instance_id = '', job }: Run): Promise<Effect> => {
    const { instances } = await call('JobService/RunBackoffsNow', { instance_id, node_group: job?.node_group ?? '' });
    return instances ? 'changed' : 'skipped';
  };
  askToRunNow(runs, () => stepsOfEach(runs, move), onDone);
}

/** Counts the runs in a backoff that match a filter, and ends their backoffs after a confirmation. */
export async function runAllBackoffsNow(
  groups: readonly string[],
  filter: { task_id: string; type: string },
): Promise<void> {
  const found = await runsOfAllPages('JobService/RunBackoffsNow', groups, { ...filter, dry_run: true });
  askToRunNow(found, () => stepsOfPages(pagesOf('JobService/RunBackoffsNow', groupsOf(found), filter)));
}
