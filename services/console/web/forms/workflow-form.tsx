import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.js';
import type { Draft } from './draft.js';
import { Icon } from '../components/icon.js';
import { formTexts } from '../texts/form-texts.js';
import { cycleOf, problemOf, withNewStep, withoutStep } from './step-drafts.js';
import { StepForm } from './step-form.js';
import { Steps } from '../workflow/steps-view.js';

/** Edits the steps of a workflow: one at a time, beside a drawing of all. */
export function WorkflowForm(props: {
  draft: Draft;
  groups: readonly string[];
  change: (change: Partial<Draft>) => void;
}): JSX.Element {
  const { draft, groups, change } = props;
  const { steps, workflow } = draft;
  const [chosen, choose] = useState('');
  const current = steps.find(({ step }) => step.name === chosen);
  const nameOf = (first: string): string => steps.find(({ step }) => step.name === first)?.name ?? first;
  const add = (): void => {
    const { steps: more, added } = withNewStep(steps, current?.step.name);
    change({ steps: more });
    choose(added);
  };
  const problem = steps.length === 0 ? undefined : problemOf(steps);
  return (
    <div class="wide workflow-form">
      {steps.length > 0 && (
        <Steps
          steps={steps}
          open={({ step }) => choose(step.name ?? '')}
          opened={chosen}
          nameOf={nameOf}
          cycle={cycleOf(steps)}
        />
      )}
      {problem !== undefined && (
        <p class="failure" role="alert">
          <Icon name="warning" />
          <span>{problem}</span>
        </p>
      )}
      <div class="buttons">
        <button type="button" onClick={add}>
          <Icon name="plus" />
          {current === undefined ? formTexts().workflow.add : formTexts().workflow.addAfter(current.name)}
        </button>
        {current === undefined && steps.length > 0 && <span class="hint">{formTexts().workflow.chooseStep}</span>}
      </div>
      {current && (
        <StepForm
          key={chosen}
          draft={current}
          steps={steps}
          groups={groups}
          change={(changed) => change({ steps: steps.map((each) => (each === current ? changed : each)) })}
          remove={() => change({ steps: withoutStep(steps, chosen) })}
        />
      )}
      <label>
        <span>{formTexts().workflow.onFailure}</span>
        <select
          value={workflow.on_failure ?? 'FAILURE_ACTION_GO_ON'}
          onChange={(event) => {
            const action = event.currentTarget.value as NonNullable<Workflow['on_failure']>;
            change({ workflow: { ...workflow, on_failure: action } });
          }}
        >
          {Object.entries(formTexts().workflow.failureActions).map(([name, text]) => (
            <option key={name} value={name}>
              {text}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}
