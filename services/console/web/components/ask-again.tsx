import { computed, type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { type PlanRow, undoneStepsIn } from '../../../../shared/rerun/plan.ts';
import { PlanOf, readRetryPlan } from '../plan/plan.tsx';
import type { Run } from '../state/calls.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { ask } from './dialog.tsx';
import { nameWithPeriod } from './names.tsx';
import { extentOf, runAgain } from './run-actions.tsx';
import { stateOf } from './state.tsx';

export function RepeatWarning({ run }: { run: Run }): JSX.Element {
  return <p class="warn">{stateOf(run) === 'SUCCEEDED' ? changeTexts.repeatsSuccess : changeTexts.repeatsAll}</p>;
}

/** Opens the dialog that retries one run, with its plan. If steps were undone, it leads with running again from them. */
export function askAgain(run: Run, isOnlyFailed: boolean): void {
  const [undone, isFromUndone] = [signal<string[]>([]), signal(true)];
  const fromSteps = computed(() => (isFromUndone.value ? undone.value : []));
  const plan = readRetryPlan(run, extentOf(!isOnlyFailed));
  // If the plan cannot be read, the retry reports the error.
  plan.then(
    (rows) => (undone.value = undoneStepsIn(rows)),
    () => undefined,
  );
  ask({
    title: changeTexts.againTitle(nameWithPeriod(run)),
    body: <AgainBody {...{ run, isOnlyFailed, plan, undone, isFromUndone }} />,
    button: computed(() => (fromSteps.value.length > 0 ? t.rerun.fromSteps(fromSteps.value) : t.runAgain)),
    isDangerous: !isOnlyFailed,
    variant: fromSteps,
    run: (consent) => runAgain(run, { ...extentOf(!isOnlyFailed), from_steps: fromSteps.value, ...consent }),
  });
}

function AgainBody(props: {
  run: Run;
  isOnlyFailed: boolean;
  plan: Promise<PlanRow[]>;
  undone: Signal<string[]>;
  isFromUndone: Signal<boolean>;
}): JSX.Element {
  const { run, isOnlyFailed, plan, undone, isFromUndone } = props;
  const steps = undone.value;
  if (steps.length === 0)
    return (
      <>
        {isOnlyFailed ? <p>{t.rerun.onlyFailed}</p> : <RepeatWarning run={run} />}
        <PlanOf read={() => plan} />
      </>
    );
  return (
    <>
      {isFromUndone.value && <p class="warn">{t.rerun.undoneAdvice(steps)}</p>}
      <fieldset class="state-choice">
        <legend>{t.rerun.extent}</legend>
        {[true, false].map((value) => (
          <label key={String(value)} class="check">
            <input
              type="radio"
              name="extent"
              checked={isFromUndone.value === value}
              onChange={() => (isFromUndone.value = value)}
            />
            {value ? t.rerun.fromSteps(steps) : t.rerun.onlyFailed}
          </label>
        ))}
      </fieldset>
      <PlanOf
        key={String(isFromUndone.value)}
        read={() => (isFromUndone.value ? readRetryPlan(run, { from_steps: steps }) : plan)}
      />
    </>
  );
}
