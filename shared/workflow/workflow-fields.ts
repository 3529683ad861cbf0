import type { Condition } from '../grpc/generated/lts/v1/Condition.js';
import type { Job } from '../grpc/generated/lts/v1/Job.js';
import { isEmptyValue } from '../grpc/empty-value.js';
import { scheduleFields } from '../job/check-schedule.js';
import {
  type FieldCheck,
  flag,
  formed,
  message,
  oneOf,
  refuse,
  schedulerFields,
  type Values,
} from '../job/field-checks.js';
import { maxInputBytes } from './step-inputs.js';

const mostSteps = 1_000;
const mostConditions = 10;
const deepest = 8;
export const stepNameForm = /^[A-Za-z0-9._-]{1,64}$/;
const stepName = formed(stepNameForm, 'give the name of a step: 1 to 64 of the characters A-Z a-z 0-9 . _ -', false);
const optionalName = formed(stepNameForm, 'give the name of a step', true);

const ofScheduler = 'only the scheduler sets it';
const ofResult = 'the result of a step is for its workflow; give it to the workflow';

const ofWhole = 'give it to the workflow';

/** Fields of a job that no step has, each with the reason. */
export const notOfSteps: Readonly<Record<string, string>> = {
  ...Object.fromEntries(Object.keys(scheduleFields).map((name) => [name, 'only the whole workflow can be a schedule'])),
  task_id: 'name the step instead',
  trigger_time: 'a step begins after others; give the time to the workflow',
  need_feedback: ofResult,
  submit_node_group: ofResult,
  replace_on_exist: ofWhole,
  instance_id: ofScheduler,
  ...Object.fromEntries(schedulerFields.map((name) => [name, ofScheduler])),
  followers: ofWhole,
  follows_all: ofWhole,
};

/** Makes the check of the job of a step from the checks of all fields of a job. */
function jobOfStep(fields: Readonly<Record<string, FieldCheck>>, finish: (job: Job) => void): FieldCheck {
  return (value, field) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      return refuse(field, value, 'give an object');
    if (field.split('.workflow').length > deepest)
      refuse('workflow', value, `at most ${deepest} workflows can be in each other`);
    const checked: Values = {};
    for (const [name, given] of Object.entries(value)) {
      if (given === null || given === undefined) continue;
      const check = fields[name];
      const rule = check === undefined ? 'there is no such field' : notOfSteps[name];
      // A decoded job has all fields.
      if (rule !== undefined && !isEmptyValue(given)) refuse(`${field}.${name}`, given, rule);
      if (rule === undefined && given !== '') checked[name] = check?.(given, `${field}.${name}`);
    }
    finish(checked as Job);
    return checked;
  };
}

const conditionFields = message({ path: text(1_024), equals: comparedValue, above: number, below: number });

/** The contract has the value as text. */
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
  step: stepName,
  when: oneOf(['SUCCESS', 'FAILURE', 'ALWAYS'], 'EDGE_WHEN_'),
  conditions: listOf(condition, mostConditions),
});

/**
 * The fields of workflows, each member by itself.
 *
 * @param fields the checks of all fields of a job
 * @param finish completes the job of a step and checks its fields together
 */
export function workflowFields(
  fields: Readonly<Record<string, FieldCheck>>,
  finish: (job: Job) => void,
): Record<string, FieldCheck> {
  const names = listOf(stepName, mostSteps);
  const tasks = (most: number): FieldCheck => listOf(fields['task_id'] as FieldCheck, most);
  return {
    inputs,
    rerun: message({ from_steps: names, succeeded_steps: names, skipped_steps: names }),
    followers: tasks(10),
    follows_all: tasks(100),
    workflow: message({
      steps: listOf(
        message({
          name: stepName,
          job: jobOfStep(fields, finish),
          // A bare name is a step that must have succeeded.
          after: namesOrList(
            (value, field) => edge(typeof value === 'string' ? { step: value } : value, field),
            mostSteps,
          ),
          any: flag,
          optional: flag,
          disabled: flag,
          input: optionalName,
        }),
        mostSteps,
      ),
      on_failure: oneOf(['GO_ON', 'STOP', 'HOLD'], 'FAILURE_ACTION_'),
    }),
  };
}

function inputs(value: unknown, field: string): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return refuse(field, value, 'give an object with texts as values');
  let bytes = 0;
  for (const [name, text] of Object.entries(value)) {
    stepName(name, `a name in ${field}`);
    if (typeof text !== 'string') refuse(`${field}.${name}`, text, 'give a text');
    else bytes += Buffer.byteLength(text);
  }
  return bytes <= maxInputBytes ? value : refuse(field, `${bytes} bytes long`, 'at most 1 MiB');
}

function listOf(check: FieldCheck, most: number): FieldCheck {
  return (value, field) => {
    if (!Array.isArray(value) || value.length > most)
      return refuse(field, value, `give a list of at most ${most.toLocaleString('en-US')} entries`);
    return value.map((entry, index) => check(entry, `${field}[${index}]`));
  };
}

/** A single name stands for a list of it. */
function namesOrList(check: FieldCheck, most: number): FieldCheck {
  const list = listOf(check, most);
  return (value, field) => list(typeof value === 'string' ? [value] : value, field);
}

function text(most: number): FieldCheck {
  return (value, field) =>
    typeof value === 'string' && value.length <= most
      ? value
      : refuse(field, value, `give a text of at most ${most.toLocaleString('en-US')} characters`);
}

function number(value: unknown, field: string): unknown {
  return typeof value === 'number' && Number.isFinite(value) ? value : refuse(field, value, 'give a number');
}
