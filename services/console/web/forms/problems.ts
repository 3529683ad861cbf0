import type { Failure } from '../state/call.ts';
import { f } from '../texts/form-texts.ts';
import { filledPairs } from './draft.ts';
import { conditionTable, edgeTable, type Field, isShown, jobTable, stepTable } from './field-table.ts';
import { cycleOf, nameOf } from './step-drafts.ts';
import { listAt, Unparsed, valueAt, type Values } from './values.ts';

/*
 * The form checks only that it can read what was typed. Limits and contradictions are for the checks of the tracker,
 * whose messages name their field.
 */

/** A message for the input with this path. The empty path is the form as a whole. */
export interface Problem {
  path: string;
  text: string;
}

/** An input of the form, which may belong to a step that is not open. */
interface Place {
  path: string;
  /** Undefined for a list of steps or edges. */
  field?: Field;
}

function placesIn(table: readonly Field[], draft: Values, base: string, step?: Values): Place[] {
  return table.filter((field) => isShown(field, draft, step)).map((field) => ({ path: base + field.path, field }));
}

export function placesOf(job: Values, base = '', parent?: Values): Place[] {
  const own = placesIn(jobTable, job, base, parent);
  if (job['_kind'] !== 'workflow') return own;
  const ofSteps = listAt(job, 'workflow.steps').flatMap((step, index) => {
    const at = `${base}workflow.steps.${index}.`;
    const ofEdges = listAt(step, 'after').flatMap((edge, i) => [
      ...placesIn(edgeTable, edge, `${at}after.${i}.`),
      ...listAt(edge, 'conditions').flatMap((each, j) =>
        placesIn(conditionTable, each, `${at}after.${i}.conditions.${j}.`),
      ),
    ]);
    const ofJob = placesOf(step['job'] as Values, `${at}job.`, step);
    return [...placesIn(stepTable, step, at), { path: `${at}after` }, ...ofEdges, ...ofJob];
  });
  return [...own, { path: `${base}workflow.steps` }, ...ofSteps];
}

/** Whether an input must not be empty. `job` is the draft to which it belongs. */
export function isRequired(field: Field, path: string, job: Values): boolean {
  if (field.name === 'trigger_time') return job['_when'] === 'at';
  if (field.name === 'wait.timeout') return job['_wait'] === 'pause';
  return field.isRequired === true || path === 'node_group';
}

function problemAt(draft: Values, { path, field }: Place): string | undefined {
  const value = valueAt(draft, path);
  if (field === undefined) return path.endsWith('.steps') ? stepsProblem(listAt(draft, path)) : undefined;
  const owner = valueAt(draft, path.slice(0, -field.path.length)) as Values;
  if (value === undefined) return isRequired(field, path, owner) ? f.required : undefined;
  if (value instanceof Unparsed) return f.unreadable[field.input as keyof typeof f.unreadable];
  if (field.name === 'step.name') {
    const steps = listAt(draft, path.replace(/\d+\.name$/, ''));
    return steps.find((step) => step['name'] === value) === owner ? undefined : f.sameStep(value as string);
  }
  return field.input === 'pairs' && Array.isArray(value) ? pairsProblem(value) : undefined;
}

/** Returns why these rows are no map, if a name is missing or repeated. */
export function pairsProblem(value: unknown): string | undefined {
  const names = filledPairs(value).map(([name]) => name);
  const repeated = names.find((name, index) => names.indexOf(name) < index);
  return names.includes('') ? f.noName : repeated && f.sameName(repeated);
}

/** Returns why these steps cannot run, if they are none or wait for each other. */
export function stepsProblem(steps: readonly Values[]): string | undefined {
  if (steps.length === 0) return f.noSteps;
  const circle = cycleOf(steps).map((key) => nameOf(steps, key));
  return circle.length === 0 ? undefined : f.circle(circle.join(' → '));
}

/** Returns what keeps a draft from being sent. */
export function problemsOf(draft: Values): Problem[] {
  return placesOf(draft).flatMap((place) => {
    const text = problemAt(draft, place);
    return text === undefined ? [] : [{ path: place.path, text }];
  });
}

/** Writes the ways in which messages name a step as paths with its index. */
function withStepPaths(message: string, draft: Values, base: string): string {
  return listAt(draft, `${base}workflow.steps`).reduce((text, step, index) => {
    const name = step['name'] as string;
    const at = `${base}workflow.steps.${index}.`;
    const [, field, named] = /^(\S+) of step (\S+) /.exec(text) ?? [];
    if (named === name) return `workflow.steps.${index}.${field}`;
    const prefix = `workflow.${name}.`;
    if (!text.startsWith(prefix) || !/^(script|\w+_call|workflow)\./.test(text.slice(prefix.length))) return text;
    return `workflow.steps.${index}.job.${withStepPaths(text.slice(prefix.length), draft, `${at}job.`)}`;
  }, message);
}

/** Words of messages that stand for a field. */
const spellings: readonly (readonly [RegExp, string])[] = [
  [/^time zone\b/, 'time_zone'],
  [/^there is no calendar\b/, 'calendar.name'],
  [/^wait is\b/, 'wait.timeout'],
  [/^rely_on_prev_cycle\b/, 'blocking_policy.strategy'],
];

/** Finds the input that a refusal of the cluster is about: the first one that its message names. */
export function inputOfRefusal({ code, reason, message }: Failure, draft: Values): string {
  if (reason === 'CRON_INVALID') return 'cron_expression';
  if (reason === 'NOT_PERMITTED' && /\bgroup\b/.test(message)) return 'node_group';
  if (code !== 'invalid_argument' && code !== 'not_found') return '';
  const dotted = message.replaceAll(/"(?:[^"\\]|\\.)*"/g, '').replaceAll(/\[(\d+)\]/g, '.$1');
  const base = /\(in (workflow\S*job)\)$/.exec(dotted)?.[1]?.concat('.') ?? '';
  const spelled = spellings.reduce((text, [words, path]) => text.replace(words, path), dotted);
  const paths = placesOf(draft).map(({ path }) => path);
  for (const word of withStepPaths(spelled, draft, base).match(/[\w.]+/g) ?? []) {
    const named = `${base}${word}.`;
    const around = paths.findLast((path) => named.startsWith(`${path}.`));
    const inside = paths.find((path) => path.startsWith(named));
    const path = around !== undefined && `${around}.` === named ? around : (inside ?? around);
    if (path !== undefined) return path;
  }
  return base && `${base}_kind`;
}
