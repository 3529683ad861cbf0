import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { type PlanRow, withPlanOf } from '../../../../shared/rerun/plan.ts';
import type { Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { errorText } from '../components/dialog.tsx';
import { nameWithPeriod } from '../components/names.tsx';
import { Plan } from './plan.tsx';

/** Passes the plan of each run to `take`, until that returns false. */
export type ReadPlans = (take: (run: Run, plan: PlanRow[]) => boolean) => Promise<void>;

/** The plans of a bulk retry without and with force, and the number of runs that need it. */
interface Sums {
  unforced: PlanRow[];
  forced: PlanRow[];
  refused: number;
}

/** Shows the plan of a bulk retry, and offers force. Another choice of runs or extent takes the force back. */
export function BulkPlan(props: {
  read: ReadPlans;
  isFromStart: Signal<boolean>;
  force: Signal<boolean>;
}): JSX.Element {
  const { read, isFromStart, force } = props;
  const [shown, show] = useState<Sums | string>(t.rerun.planning);
  useLayoutEffect(() => {
    let isCurrent = true;
    const sums: Sums = { unforced: [], forced: [], refused: 0 };
    force.value = false;
    show(t.rerun.planning);
    read((run, plan) => {
      const task = nameWithPeriod(run);
      const obstacles = plan.filter((row) => row.force_reason);
      if (obstacles.length > 0) sums.refused += 1;
      sums.unforced = withPlanOf(sums.unforced, task, obstacles.length > 0 ? obstacles : plan);
      sums.forced = withPlanOf(sums.forced, task, plan);
      return isCurrent;
    }).then(
      () => isCurrent && show(sums),
      (error: unknown) => isCurrent && show(errorText(error)),
    );
    return () => void (isCurrent = false);
  }, [read, isFromStart.value]);
  if (typeof shown === 'string') return <p class="hint">{shown}</p>;
  return (
    <>
      <Plan rows={force.value ? shown.forced : shown.unforced} />
      {shown.refused > 0 && (
        <label class="check">
          <input type="checkbox" checked={force.value} onChange={() => (force.value = !force.value)} />
          {t.rerun.force(shown.refused)}
        </label>
      )}
    </>
  );
}
