import type { JSX } from 'preact';
import { Icon } from '../components/icon.tsx';
import { changeTexts } from '../texts/change-texts.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { waitsFor } from '../workflow/shown-steps.ts';
import { conditionTable, edgeTable, stepTable } from './field-table.ts';
import { focusInput, useForm } from './form-state.ts';
import { Note } from './inputs.tsx';
import { Folded, FoldedSections, Inputs } from './sections.tsx';
import { drawnStep, keyOf, nameOf, withoutEdge } from './step-drafts.ts';
import { listAt, valueAt, type Values } from './values.ts';

interface StepProps {
  /** Path of the step, with a dot at its end. */
  base: string;
  /** All steps of its workflow. */
  steps: readonly Values[];
}

/** Fields of one step of a workflow. */
export function StepForm({ base, steps, remove }: StepProps & { remove: () => void }): JSX.Element {
  const { draft, open } = useForm();
  const step = valueAt(draft, base) as Values;
  const inner = `${base}job.workflow.steps`;
  return (
    <div class="card step-form" role="group" aria-label={f.step}>
      <div class="section-head">
        <h2>{f.step}</h2>
        <button type="button" class="small" onClick={remove}>
          {changeTexts.removeStep}
        </button>
      </div>
      <div class="inputs">
        <Inputs section="work" base={base} table={stepTable} />
        <Inputs section="work" base={`${base}job.`} />
        {valueAt(step, 'job._kind') === 'workflow' && (
          <div class="buttons wide">
            <button type="button" onClick={() => (open(`${inner}.0.`), focusInput(inner))}>
              {changeTexts.innerSteps(listAt(draft, inner).length)}
            </button>
          </div>
        )}
      </div>
      <Folded
        section="begins"
        base={base}
        table={stepTable}
        summary={waitsFor(drawnStep(step), (key) => nameOf(steps, key))}
        before={<Edges base={base} steps={steps} />}
      />
      <FoldedSections base={`${base}job.`} first={['flow', 'input']} />
    </div>
  );
}

/** The steps that a step follows, each with the awaited outcome and the conditions on its result. */
function Edges({ base, steps }: StepProps): JSX.Element {
  const { draft, problems, set } = useForm();
  const step = valueAt(draft, base) as Values;
  const path = `${base}after`;
  const after = listAt(draft, path);
  const others = steps.filter((each) => each !== step && !after.some((edge) => edge['step'] === keyOf(each)));
  const add = (key: string): void => {
    set(path, [...after, { step: key }]);
    focusInput(`${path}.${after.length}.when`);
  };
  return (
    <div class="field wide edges" data-path={path} tabIndex={-1}>
      {after.map(({ step: key }, index) => (
        <div key={key as string} class="edge" role="group" aria-label={t.workflow.after([nameOf(steps, key)])}>
          <strong>{t.workflow.after([nameOf(steps, key)])}</strong>
          <button
            type="button"
            class="quiet icon-only"
            aria-label={changeTexts.removeBefore(nameOf(steps, key))}
            onClick={() => (set(base, withoutEdge(step, key as string)), focusInput(path))}
          >
            <Icon name="cross" />
          </button>
          <Inputs section="begins" base={`${path}.${index}.`} table={edgeTable} />
          <Conditions path={`${path}.${index}.conditions`} />
        </div>
      ))}
      {others.length > 0 && (
        <select aria-label={changeTexts.addBefore} value="" onChange={(event) => add(event.currentTarget.value)}>
          <option value="">{changeTexts.addBefore}…</option>
          {others.map((each) => (
            <option key={keyOf(each)} value={keyOf(each)}>
              {nameOf(steps, keyOf(each))}
            </option>
          ))}
        </select>
      )}
      <Note id={`${path}-note`} problem={problems.find((each) => each.path === path)?.text} />
    </div>
  );
}

function Conditions({ path }: { path: string }): JSX.Element {
  const { draft, set } = useForm();
  const conditions = listAt(draft, path);
  const add = (): void => {
    set(path, [...conditions, {}]);
    focusInput(`${path}.${conditions.length}.path`);
  };
  const remove = (index: number): void => {
    set(path, conditions.length === 1 ? undefined : conditions.toSpliced(index, 1));
    focusInput(path.replace(/conditions$/, 'when'));
  };
  return (
    <>
      {conditions.map((_, index) => (
        <div key={index} class="condition wide" role="group" aria-label={f.condition(index + 1)}>
          <Inputs section="begins" base={`${path}.${index}.`} table={conditionTable} />
          <button
            type="button"
            class="quiet icon-only"
            aria-label={f.removeRow(f.condition(index + 1))}
            onClick={() => remove(index)}
          >
            <Icon name="cross" />
          </button>
        </div>
      ))}
      <button type="button" class="small wide" onClick={add}>
        <Icon name="plus" />
        {changeTexts.addCondition}
      </button>
    </>
  );
}
