/* A schema may generate a default, such as a random key. Each attempt would get another, and so charge again. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import { warnOnce } from '../../../shared/log/process-warnings.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { type Path, valueAt } from './restored-values.ts';
import { type Checker, fromJson } from './schema.ts';

const maxDepth = 16;
const uuidForm = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

const nameOf = (path: Path): string => ['payload', ...path].join('.');
const isContainer = (value: unknown): value is Record<string, unknown> =>
  Array.isArray(value) || (typeof value === 'object' && value?.constructor?.name === 'Object');

/** Lists the plain values and dates of an output that its input lacks. */
function addedPaths(input: unknown, output: unknown, path: string[] = [], found: Path[] = []): Path[] {
  if (input === output || path.length > maxDepth) return found;
  const isValue = typeof output === 'string' || typeof output === 'number' || output instanceof Date;
  if (isValue && (input ?? undefined) === undefined) found.push([...path]);
  else if (isContainer(output))
    for (const name of Object.keys(output)) {
      path.push(name);
      addedPaths((input as Record<string, unknown> | null | undefined)?.[name], output[name], path, found);
      path.pop();
    }
  return found;
}

/** Two readings of the clock may be equal, so the present is recognised by its value. */
function isPresent(value: unknown): boolean {
  const now = systemClock.now();
  if (typeof value === 'string')
    return /^\d{4}-\d\d-\d\d/.test(value) && Math.abs(Date.parse(value) - now) < 2 * 86_400_000;
  return [1, 1_000].some((unitMs) => Math.abs(Number(value) * unitMs - now) < 60_000);
}

function withValue(root: unknown, [name, ...rest]: Path, value: unknown): unknown {
  if (name === undefined) return value;
  const member = withValue(valueAt(root, [name]), rest, value);
  const holder = !isContainer(root)
    ? {}
    : Object.isFrozen(root)
      ? Object.assign(Array.isArray(root) ? [] : {}, root)
      : root;
  return Object.assign(holder, { [name]: member });
}

/** Returns the JSON of a payload with the values that the schema has generated in its output. Throws INVALID_ARGUMENT. */
export function withGenerated(checker: Checker<unknown>, json: string, output: unknown): string {
  const input = fromJson(json);
  const added = addedPaths(input, output);
  if (added.length === 0) return json;
  for (const path of added)
    if (valueAt(input, path) === null && isDeepStrictEqual(valueAt(output, path), new Date(0)))
      refuse(nameOf(path), null, 'the schema would turn it into 1970; give a date, or make the field nullable');
  const differsIn =
    (other: unknown) =>
    (path: Path): boolean =>
      !isDeepStrictEqual(valueAt(output, path), valueAt(other, path));
  const differs = differsIn(checker.read(json));
  const generated = added.filter((path) => differs(path) || isPresent(valueAt(output, path)));
  if (generated.length === 0) return json;
  const fixed = JSON.stringify(generated.reduce((root, path) => withValue(root, path, valueAt(output, path)), input));
  const checked = checker.validate(fromJson(fixed));
  if ('value' in checked && !checked.issues && !generated.some(differsIn(checked.value))) return fixed;
  for (const path of generated.filter((each) => !uuidForm.test(String(valueAt(output, each))))) {
    const problem = `the schema of ${checker.type} generates ${nameOf(path)} anew for each attempt; give the value to job()`;
    if (!isPresent(valueAt(output, path))) throw new LtsError('INVALID_ARGUMENT', problem);
    warnOnce(problem);
  }
  return json;
}

/**
 * Handles the values that are generated only on the worker: for a schedule, a step, or a job from another language. A UUID
 * is derived from the run. Other values cannot be kept, so they get a warning.
 */
export async function forRun<Output>(
  checker: Checker<Output>,
  input: unknown,
  output: Output,
  runOf: () => Promise<string>,
): Promise<Output> {
  const added = addedPaths(input, output);
  if (added.length === 0) return output;
  const second = await checker.validate(input);
  let stable: unknown = output;
  for (const path of added) {
    const value = valueAt(output, path);
    if (isDeepStrictEqual(value, valueAt(second, ['value', ...path]))) continue;
    const hex = createHash('sha256')
      .update(`${await runOf()} ${nameOf(path)}`)
      .digest('hex');
    if (typeof value === 'string' && uuidForm.test(value))
      stable = withValue(
        stable,
        path,
        hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, `$1-$2-${value[14]}$3-8$4-$5`),
      );
    else
      warnOnce(
        `${nameOf(path)} of ${checker.type} is generated anew for each attempt; for a key, use the instanceId of the context`,
      );
  }
  return stable as Output;
}
