import type { JSX } from 'preact';
import { withoutCommands } from '../plain-text.ts';
import { useContext, useEffect, useState } from 'preact/hooks';
import { labelOf, type PlanRow, undoneStepsIn, withoutAdvice } from '../../../../shared/rerun/plan.ts';
import { describeRow } from '../../../../shared/rerun/plan-words.ts';
import { call } from '../state/call.ts';
import type { Request, Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { DialogFailure } from '../components/dialog.tsx';

/** Shows the rows of a plan, except those that the refusal in its dialog has. */
export function Plan({ rows }: { rows: readonly PlanRow[] }): JSX.Element | null {
  const failure = useContext(DialogFailure);
  const shown = rows.filter(({ text }) => !text || !failure.includes(withoutAdvice(text)));
  if (shown.length === 0) return null;
  return (
    <ul class="repair-plan" aria-label={t.rerun.plan}>
      {shown.map((row, at) => (
        <li key={at}>
          <b class={row.force_reason || row.subject === 'saved_work' || labelOf(row) === 'UNCERTAIN' ? 'warn' : ''}>
            {t.planWords.labels[labelOf(row)]}
          </b>{' '}
          <span>
            {withoutCommands(describeRow(row.subject === 'saved_work' ? { ...row, text: '' } : row, t.planWords))}
          </span>
        </li>
      ))}
    </ul>
  );
}

/** Reads a plan once, and shows it. If that fails, the action itself reports the error. */
export function PlanOf({ read }: { read: () => Promise<PlanRow[]> }): JSX.Element {
  const [rows, setRows] = useState<PlanRow[]>();
  useEffect(() => void read().then(setRows, () => setRows([])), []);
  if (rows === undefined) return <p class="hint">{t.rerun.planning}</p>;
  const undone = undoneStepsIn(rows);
  return (
    <>
      <Plan rows={rows} />
      {undone.length > 0 && <p class="warn">{t.rerun.undoneAdvice(undone)}</p>}
    </>
  );
}

/** Returns the plan for the retry of a run, also if that needs force. */
export async function readRetryPlan(run: Run, change: Request<'JobService/RetryJobs'>): Promise<PlanRow[]> {
  const which = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id ?? '' };
  const { jobs } = await call('JobService/RetryJobs', { ...which, ...change, dry_run: true, force: true });
  return (jobs?.[0]?.plan ?? []) as PlanRow[];
}
