import type { JSX } from 'preact';
import type { EdgeWhen } from '../../../../shared/grpc/generated/lts/v1/EdgeWhen.js';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.js';
import { TextField } from '../components/field.js';
import { Icon } from '../components/icon.js';
import { PayloadField } from '../components/payload.js';
import { fromBase64, textOfBytes, toBase64 } from '../payload.js';
import { formTexts } from '../texts/form-texts.js';
import { t } from '../texts/texts.js';
import { edgeLabel } from '../workflow/shown-steps.js';
import { hasHiddenValues, type StepDraft, withJob, withoutEdge, withWhen } from './step-drafts.js';

interface StepFormProps {
  draft: StepDraft;
  steps: readonly StepDraft[];
  groups: readonly string[];
  change: (draft: StepDraft) => void;
  remove: () => void;
}

/** Fields of one step of a workflow. */
export function StepForm(props: StepFormProps): JSX.Element {
  const { draft, groups, change, remove } = props;
  const { name, step } = draft;
  const { job = {} } = step;
  const isHidden = hasHiddenValues(step);
  const isBuiltIn = Boolean(job?.script ?? job?.web_call ?? job?.grpc_call ?? job?.workflow ?? job?.wait);
  return (
    <fieldset class="step-form">
      <legend>{formTexts().workflow.step}</legend>
      <TextField
        name="step-name"
        label={formTexts().workflow.name}
        value={name}
        isRequired
        isDisabled={isHidden}
        hint={isHidden ? formTexts().workflow.keepsName : formTexts().workflow.nameHelp}
        onChange={(next) => change({ ...draft, name: next })}
      />
      <TextField
        name="step-group"
        label={t.group}
        value={job?.node_group ?? ''}
        list={groups}
        isDisabled={Boolean(job?.wait)}
        hint={formTexts().workflow.groupHelp}
        onChange={(group) => change({ ...draft, step: withJob(step, { node_group: group }) })}
      />
      <TextField
        name="step-type"
        label={t.type}
        value={job?.type ?? ''}
        isDisabled={isBuiltIn}
        hint={isBuiltIn ? formTexts().workflow.keepsWork : formTexts().form.type}
        onChange={(type) => change({ ...draft, step: withJob(step, { type }) })}
      />
      <PredecessorFields {...props} />
      <StepPayload {...props} />
      <Flags {...props} />
      <button type="button" onClick={remove}>
        {formTexts().workflow.remove}
      </button>
    </fieldset>
  );
}

function Flags({ draft, change }: StepFormProps): JSX.Element {
  const { step } = draft;
  const texts = {
    any: formTexts().workflow.isAny,
    optional: formTexts().workflow.isOptional,
    disabled: formTexts().workflow.isDisabled,
    on_any_failure: formTexts().workflow.isOnAnyFailure,
  };
  return (
    <div class="wide">
      {(['any', 'optional', 'disabled', 'on_any_failure'] as const).map((field) => (
        <label key={field} class="check">
          <input
            type="checkbox"
            checked={step[field] === true}
            onChange={(event) => change({ ...draft, step: { ...step, [field]: event.currentTarget.checked } })}
          />
          <span>{texts[field]}</span>
        </label>
      ))}
    </div>
  );
}

/** Fields for the predecessors of a step, each with the awaited outcome. */
function PredecessorFields({ draft, steps, change }: StepFormProps): JSX.Element {
  const { step } = draft;
  const { after = [] } = step;
  const names = new Map(steps.map((each) => [each.step.name ?? '', each.name]));
  const before = new Set(after.map((edge) => edge.step));
  const others = steps.filter((each) => each !== draft && !before.has(each.step.name));
  const set = (changed: Step): void => change({ ...draft, step: changed });
  return (
    <div class="wide before" role="group" aria-label={formTexts().workflow.before}>
      <span class="hint">{formTexts().workflow.before}</span>
      {after.map(({ step: first = '', when, conditions = [] }) => (
        <div key={first}>
          <strong class="name">{names.get(first)}</strong>
          <select
            aria-label={formTexts().workflow.when(names.get(first) ?? '')}
            value={when ?? ''}
            onChange={(event) => set(withWhen(step, first, event.currentTarget.value as EdgeWhen | ''))}
          >
            {Object.entries(formTexts().workflow.whens).map(([name, text]) => (
              <option key={name} value={name}>
                {text}
              </option>
            ))}
          </select>
          <span class="hint">{edgeLabel({ conditions })}</span>
          <button
            type="button"
            class="quiet icon-only"
            aria-label={formTexts().workflow.removeBefore(names.get(first) ?? '')}
            onClick={() => set(withoutEdge(step, first))}
          >
            <Icon name="cross" />
          </button>
        </div>
      ))}
      {others.length > 0 && (
        <select
          aria-label={formTexts().workflow.addBefore}
          value=""
          onChange={(event) => set({ ...step, after: [...after, { step: event.currentTarget.value }] })}
        >
          <option value="">{formTexts().workflow.addBefore}…</option>
          {others.map((each) => (
            <option key={each.step.name} value={each.step.name}>
              {each.name}
            </option>
          ))}
        </select>
      )}
    </div>
  );
}

/** Field for the payload of a step: a text, or the result of a predecessor. */
function StepPayload({ draft, steps, change }: StepFormProps): JSX.Element {
  const { step } = draft;
  if (step.for_each) return <p class="hint wide">{formTexts().workflow.itemPayload}</p>;
  const text = textOfBytes(fromBase64(String(step.job?.payload ?? '')));
  const before = new Set(step.after?.map((edge) => edge.step));
  const chooseInput = (input: string): void => {
    const { input: _, ...rest } = step;
    change({ ...draft, step: input === '' ? rest : { ...rest, input } });
  };
  return (
    <>
      {before.size > 0 && (
        <label class="wide">
          <span>{formTexts().workflow.payloadOf}</span>
          <select value={step.input ?? ''} onChange={(event) => chooseInput(event.currentTarget.value)}>
            <option value="">{formTexts().workflow.ownPayload}</option>
            {steps
              .filter((each) => before.has(each.step.name))
              .map(({ name, step: { name: first } }) => (
                <option key={first} value={first}>
                  {formTexts().workflow.resultOf(name)}
                </option>
              ))}
          </select>
        </label>
      )}
      {(step.input ?? '') === '' &&
        (text === undefined ? (
          <p class="hint wide">{formTexts().keepsPayload}</p>
        ) : (
          <PayloadField
            value={text}
            onChange={(next) => change({ ...draft, step: withJob(step, { payload: toBase64(next) }) })}
          />
        ))}
    </>
  );
}
