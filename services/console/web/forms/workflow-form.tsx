import type { JSX } from 'preact';
import { ask } from '../components/dialog.tsx';
import { Icon } from '../components/icon.tsx';
import { changeTexts } from '../texts/change-texts.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { Steps } from '../workflow/steps-view.tsx';
import { focusInput, useForm } from './form-state.ts';
import { Note } from './inputs.tsx';
import { stepsProblem } from './problems.ts';
import { cycleOf, drawnStep, keyOf, nameOf, withNewStep } from './step-drafts.ts';
import { StepForm } from './step-form.tsx';
import { listAt, valueAt, type Values } from './values.ts';
import { changedWaits, lostConditions, withoutStep } from './step-order.ts';

/** Edits the steps of a workflow: one at a time, beside a drawing of all. A nested workflow takes the place of its own. */
export function WorkflowForm(): JSX.Element {
  const { draft, problems, openStep, open, set } = useForm();
  const [, path = '', outer = '', number] = /^((.*?)(?:job\.)?workflow\.steps)\.(\d+)\.$/.exec(openStep) ?? [];
  const index = Number(number);
  const steps = listAt(draft, path);
  const current = steps[index];
  const name = (current?.['name'] as string | undefined) ?? '';
  const remove = (key: string): Promise<undefined> => {
    set(path, withoutStep(steps, key));
    open(`${path}.${Math.max(0, index - 1)}.`);
    focusInput(path);
    return Promise.resolve(undefined);
  };
  const askRemove = (key: string): void =>
    ask({
      title: changeTexts.removeTitle(name),
      body: <Removal steps={steps} step={current ?? {}} />,
      button: changeTexts.removeStep,
      isDangerous: true,
      run: () => remove(key),
    });
  const problem = problems.find((each) => each.path === path)?.text ?? (current && stepsProblem(steps));
  return (
    <>
      <div class="card graph">
        <h2>
          {outer === '' ? t.workflow.steps : f.stepsOf((valueAt(draft, `${outer}name`) as string | undefined) ?? '')}
        </h2>
        {steps.length > 0 && (
          <Steps
            steps={steps.map((step) => ({ name: (step['name'] as string | undefined) ?? '', step: drawnStep(step) }))}
            open={({ step }) => open(`${path}.${steps.findIndex((each) => keyOf(each) === step.name)}.`)}
            opened={current === undefined ? '' : keyOf(current)}
            nameOf={(key) => nameOf(steps, key)}
            cycle={cycleOf(steps)}
            mustFit
          />
        )}
        <div class="field" data-path={path} tabIndex={-1}>
          <StepButtons path={path} index={index} outer={outer} />
          <Note id={`${path}-note`} problem={problem} />
        </div>
      </div>
      {current ? (
        <StepForm
          key={`${path} ${keyOf(current)}`}
          base={openStep}
          steps={steps}
          remove={() => askRemove(keyOf(current))}
        />
      ) : (
        <p class="card step-form hint">{changeTexts.stepsHelp}</p>
      )}
    </>
  );
}

/** Says what the removal of a step does to those after it. */
function Removal({ steps, step }: { steps: readonly Values[]; step: Values }): JSX.Element {
  return (
    <>
      {changedWaits(steps, withoutStep(steps, keyOf(step))).map((text) => (
        <p key={text}>{text}</p>
      ))}
      {lostConditions(steps, step).map((text) => (
        <p key={text} class="warn">
          {text}
        </p>
      ))}
    </>
  );
}

/** Buttons below the drawing. `outer` is the path of the step that has these steps, if they are nested. */
function StepButtons({ path, index, outer }: { path: string; index: number; outer: string }): JSX.Element {
  const { draft, open, set } = useForm();
  const steps = listAt(draft, path);
  const current = steps[index];
  const add = (before?: number): void => {
    const added = `${path}.${before === undefined ? steps.length : before + 1}.`;
    set(path, withNewStep(steps, before));
    open(added);
    focusInput(`${added}name`);
  };
  return (
    <div class="buttons">
      {current && (
        <button type="button" onClick={() => add(index)}>
          <Icon name="plus" />
          <span>{changeTexts.addAfter(nameOf(steps, keyOf(current)))}</span>
        </button>
      )}
      <button type="button" onClick={() => add()}>
        <Icon name="plus" />
        {current ? changeTexts.addFirst : changeTexts.addStep}
      </button>
      {outer !== '' && (
        <button type="button" onClick={() => (open(outer), focusInput(`${outer}name`))}>
          {changeTexts.outerSteps}
        </button>
      )}
    </div>
  );
}
