import { ask } from '../components/dialog.tsx';
import { groupsOf, Names } from '../components/names.tsx';
import { notify } from '../components/notice.tsx';
import { call } from '../state/call.ts';
import type { Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { runsOfAllPages } from './all-pages.ts';

/** @param move returns the number of the runs that it has moved */
function askToRunNow(runs: readonly Run[], move: () => Promise<number>): void {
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
    run: async () => ({ text: t.failures.movedAhead(await move()) }),
  });
}

/** Ends the backoffs of these runs after a confirmation. */
export function runBackoffsNow(runs: readonly Run[], onDone?: () => void): void {
  askToRunNow(runs, async () => {
    let count = 0;
    for (const { instance_id = '', job } of runs) {
      const answer = await call('JobService/RunBackoffsNow', { instance_id, node_group: job?.node_group ?? '' });
      count += answer.instances?.length ?? 0;
    }
    onDone?.();
    return count;
  });
}

/** Counts the runs in a backoff that match a filter, and ends their backoffs after a confirmation. */
export async function runAllBackoffsNow(
  groups: readonly string[],
  filter: { task_id: string; type: string },
): Promise<void> {
  const found = await runsOfAllPages('JobService/RunBackoffsNow', groups, { ...filter, dry_run: true });
  askToRunNow(found, async () => (await runsOfAllPages('JobService/RunBackoffsNow', groupsOf(found), filter)).length);
}
