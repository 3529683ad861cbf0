import { isEmptyValue } from '../grpc/empty-value.ts';
import type { Condition } from '../grpc/generated/lts/v1/Condition.ts';
import {
  type FieldCheck,
  flag,
  matching,
  listOf,
  message,
  milliseconds,
  oneOf,
  refuse,
  text,
  whole,
} from '../job/field-checks.ts';
import { maxInputBytes } from './step-inputs.ts';
import { maxItems } from './step-items.ts';
import { nameCheck } from '../job/names/name-rule.ts';

const maxSteps = 1_000;
const maxConditions = 10;
/** A step has a word in any script as its name. `changed-steps.ts` needs the @, and lists of steps the comma. */
const stepNameForm = /^(?:[\w.-]|[^\p{ASCII}\p{Cc}\p{Cs}\s]){1,64}$/u;
export const stepNameCheck = matching(
  stepNameForm,
  'give the name of a step: 1 to 64 letters or digits of any script, or . _ -',
  false,
);
const optionalName = matching(stepNameForm, 'give the name of a step', true);

const conditionFields = message({ path: text(1_024), equals: comparedValue, above: number, below: number });

/** Converts the compared value to text, as the contract requires. */
function comparedValue(value: unknown, field: string): unknown {
  if (typeof value === 'number' && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER))
    refuse(field, value, 'give a number of this size as text, in quotes, so that it keeps its digits');
  return text(1_024)(['number', 'bigint', 'boolean'].includes(typeof value) ? String(value) : value, field);
}

function condition(value: unknown, field: string): unknown {
  const checked = conditionFields(value, field) as Condition;
  if (checked.equals === undefined && checked.above === undefined && checked.below === undefined)
    refuse(field, value, 'give equals, above or below');
  return checked;
}

const edge = message({
  step: stepNameCheck,
  when: oneOf(['SUCCESS', 'FAILURE', 'ALWAYS'], 'EDGE_WHEN_'),
  conditions: listOf(condition, maxConditions),
});

const forEach = message({
  step: optionalName,
  path: text(1_024),
  max_parallel: whole(0, maxItems, ''),
  count: whole(0, maxItems, ''),
  signal_suffix: matching(/^(index|item(\..{1,1024})?)$/, 'give index, item, or a path such as item.order.id', true),
});

const stepNames = listOf(stepNameCheck, maxSteps);

export const rerunCheck = message({
  from_steps: listOf(nameCheck, maxSteps),
  succeeded_steps: stepNames,
  skipped_steps: stepNames,
  resumed_steps: stepNames,
  overruled: inputsCheck,
});

/** Makes the check of a workflow, each member by itself, from the check of the job of a step. */
export function workflowCheck(job: FieldCheck): FieldCheck {
  return message({
    steps: listOf(
      withUndoneSteps(
        message({
          name: stepNameCheck,
          job,
          // A bare name is a step that must have succeeded.
          after: namesOrList(
            (value, field) => edge(typeof value === 'string' ? { step: value } : value, field),
            maxSteps,
          ),
          any: flag,
          optional: flag,
          disabled: flag,
          input: optionalName,
          for_each: forEach,
          on_any_failure: flag,
          undoes: flag,
          undone_steps: stepNames,
        }),
      ),
      maxSteps,
    ),
    on_failure: oneOf(['GO_ON', 'STOP', 'HOLD'], 'FAILURE_ACTION_'),
    max_parallel: whole(0, maxSteps, ''),
    total_timeout: milliseconds,
  });
}

/** The check of a step that also accepts the names of `undone_steps` as `undoes`. */
function withUndoneSteps(check: FieldCheck): FieldCheck {
  return (value, field) => {
    const { undoes, undone_steps: named } = (value ?? {}) as { undoes?: unknown; undone_steps?: unknown };
    if (!Array.isArray(undoes)) return check(value, field);
    if (undoes.length === 0 || !isEmptyValue(named))
      refuse(`${field}.undoes`, undoes, 'give true, false, or the names of steps without undone_steps');
    return check({ ...(value as object), undoes: true, undone_steps: stepNames(undoes, `${field}.undoes`) }, field);
  };
}

export function inputsCheck(value: unknown, field: string): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return refuse(field, value, 'give an object with texts as values');
  let bytes = 0;
  for (const [name, result] of Object.entries(value)) {
    stepNameCheck(name, `a name in ${field}`);
    if (typeof result !== 'string') refuse(`${field}.${name}`, result, 'give a text');
    else bytes += Buffer.byteLength(result);
  }
  return bytes <= maxInputBytes ? value : refuse(field, `${bytes} bytes long`, 'at most 1 MiB');
}

/** The check of a list that also accepts a single name. */
function namesOrList(check: FieldCheck, maxCount: number): FieldCheck {
  const list = listOf(check, maxCount);
  return (value, field) => list(typeof value === 'string' ? [value] : value, field);
}

function number(value: unknown, field: string): unknown {
  return typeof value === 'number' && Number.isFinite(value) ? value : refuse(field, value, 'give a number');
}
