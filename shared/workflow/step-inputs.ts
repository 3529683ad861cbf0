import { capError } from '../text/cap-text.ts';
import { previewBytes, previewOf } from '../text/result-size.ts';
import type { ForEach } from '../grpc/generated/lts/v1/ForEach.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import { isTruncatedResult, truncationOf } from '../text/truncated.ts';
import type { BegunStep } from './plan-steps.ts';
import { listAt, maxItems } from './step-items.ts';

/** Maximum size of the results that one step gets. */
export const maxInputBytes = 1024 * 1024;

const advice = 'store large results elsewhere, and return where they are';

/**
 * Returns the results of the steps before one, as far as they have ended. If they are too large together, the largest are
 * shortened, so that only a runner which reads one of those fails.
 */
export function inputsOf(step: Step, begun: ReadonlyMap<string, BegunStep>): Record<string, string> {
  const inputs = (step.after ?? []).flatMap(({ step: name = '' }) => {
    const { end, result = '' } = begun.get(name) ?? {};
    // Each item would store the whole list.
    if (end === undefined || name === step.for_each?.step) return [];
    const text = end === 'FAILED' ? capError(result) : result;
    return { name, text, bytes: Buffer.byteLength(text), isError: end === 'FAILED' };
  });
  let excess = inputs.reduce((sum, { bytes }) => sum + bytes, -maxInputBytes);
  const rank = ({ name, bytes }: (typeof inputs)[number]): number => (name === step.input ? 0 : bytes);
  for (const input of excess > 0 ? inputs.toSorted((a, b) => rank(b) - rank(a)) : []) {
    if (excess <= 0) break;
    input.text = input.isError ? capError(input.text, previewBytes) : previewOf(input.text);
    excess -= input.bytes - Buffer.byteLength(input.text);
  }
  return Object.fromEntries(inputs.map(({ name, text }) => [name, text]));
}

/** The error of a step that cannot get its inputs. Undefined if it can. */
export function inputError(step: Step, begun: ReadonlyMap<string, BegunStep>): string | undefined {
  const { input = '' } = step;
  const { end, result: payload = '' } = begun.get(input) ?? {};
  // A payload of its own is the default of the input.
  const isMissing = input !== '' && !begun.has(input) && !step.job?.payload?.length;
  if (isMissing || (end !== 'FAILED' && isTruncatedResult(payload))) return resultError('its input', input, begun);
  return step.for_each ? itemsError(step.for_each, begun) : undefined;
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
