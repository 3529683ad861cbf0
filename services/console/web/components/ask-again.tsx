import type { JSX } from 'preact';
import { PlanOf, readRetryPlan } from '../plan/plan.js';
import type { Run } from '../state/calls.js';
import { changeTexts } from '../texts/change-texts.js';
import { t } from '../texts/texts.js';
import { ask } from './dialog.js';
import { nameWithPeriod } from './names.js';
import { runAgain } from './run-actions.js';
import { stateOf } from './state.js';

export function RepeatWarning({ run }: { run: Run }): JSX.Element {
  return <p class="warn">{stateOf(run) === 'SUCCEEDED' ? changeTexts.repeatsSuccess : changeTexts.repeatsAll}</p>;
}

/** Opens the dialog that retries one run, with its plan. */
export function askAgain(run: Run, isOnlyFailed: boolean): void {
  ask({
    title: changeTexts.againTitle(nameWithPeriod(run)),
    body: (
      <>
        {isOnlyFailed ? <p>{t.rerun.onlyFailed}</p> : <RepeatWarning run={run} />}
        <PlanOf read={() => readRetryPlan(run, { only_failed: isOnlyFailed })} />
      </>
    ),
    button: t.runAgain,
    isDangerous: !isOnlyFailed,
    run: (force) => runAgain(run, { only_failed: isOnlyFailed, force }),
  });
}
