import type { ForEach } from '../grpc/generated/lts/v1/ForEach.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { isTruncatedResult, truncationOf } from '../text/truncated.ts';
import type { BegunStep } from './plan-steps.ts';
import { listAt, maxItems } from './step-items.ts';

/** Maximum size of the results that one step gets. */
export const maxInputBytes = 1024 * 1024;

const advice = 'store large results elsewhere, and return where they are';

/** Results of the steps before one, as far as they have ended. */
export function inputsOf({ after = [] }: Step, begun: ReadonlyMap<string, BegunStep>): Record<string, string> {
  return Object.fromEntries(
    after.flatMap(({ step: before = '' }) => {
      const known = begun.get(before);
      return known?.end === undefined ? [] : [[before, known.result]];
    }),
  );
}

/** The error of a step that cannot get its inputs. Undefined if it can. */
export function inputError(step: Step, begun: ReadonlyMap<string, BegunStep>): string | undefined {
  const { input = '' } = step;
  const { end, result: payload = '' } = begun.get(input) ?? {};
  // A payload of its own is the default of the input.
  const isMissing = input !== '' && !begun.has(input) && !step.job?.payload?.length;
  if (isMissing || (end !== 'FAILED' && isTruncatedResult(payload))) return resultError('its input', input, begun);
  const noItems = step.for_each ? itemsError(step.for_each, begun) : undefined;
  if (noItems !== undefined) return noItems;
  const results = Object.values(inputsOf(step, begun));
  // A character of a string has at most three bytes.
  if (results.reduce((sum, { length }) => sum + 3 * length, 0) <= maxInputBytes) return undefined;
  const bytes = new TextEncoder().encode(results.join('')).length;
  if (bytes <= maxInputBytes) return undefined;
  return `the results of the ${results.length} steps before it have ${bytes} bytes, at most 1 MiB is allowed; ${advice}`;
}

/** The error of a step that cannot get its items. A missing list is not an empty one: work would be left undone. */
function itemsError({ step = '', path = '' }: ForEach, begun: ReadonlyMap<string, BegunStep>): string | undefined {
  const { end, result = '' } = begun.get(step) ?? {};
  if (end !== 'SUCCEEDED')
    return `its for_each needs the result of ${step}, which ${end === 'FAILED' ? 'has failed' : 'did not run'}`;
  if (isTruncatedResult(result)) return resultError('its for_each', step, begun);
  const count = listAt(result, path)?.length;
  const place = `${path === '' ? '' : `${path} in `}the result of ${step}`;
  if (count === undefined) return `its for_each needs a JSON list, and ${place} is none`;
  return count > maxItems ? `${place} has ${count} items, at most 1,000 are allowed; return batches` : undefined;
}

/** The error of a step that needs a result which is missing or truncated. */
export function resultError(user: string, step: string, begun: ReadonlyMap<string, BegunStep>): string {
  const result = begun.get(step)?.result;
  const why = result === undefined ? 'did not run' : `${truncationOf(result)}; ${advice}`;
  return `${user} needs the result of ${step}, which ${why}`;
}
