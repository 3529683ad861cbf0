import { fromBase64, jsonProblem, textOfBytes } from '../payload.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { isRecurring } from './field-table.ts';
import { placesOf } from './problems.ts';
import { valueAt, type Values } from './values.ts';

/** Returns warnings for values that are valid but probably mistakes. */
export function warningsFor(draft: Values, before: Values, now: number): string[] {
  const payloadsOf = (job: Values): unknown[] =>
    placesOf(job).flatMap(({ path, field }) => (field?.input === 'payload' ? [valueAt(job, path) ?? ''] : []));
  const known = new Set(payloadsOf(before));
  const broken = payloadsOf(draft)
    .filter((payload) => !known.has(payload))
    .flatMap((payload) => jsonProblem(textOfBytes(fromBase64(payload as string)) ?? '') ?? []);
  const hasPassed = draft['_when'] === 'at' && !isRecurring(draft) && Number(draft['trigger_time']) < now;
  return [...broken.map((why) => t.invalidJson(why)), ...(hasPassed ? [f.timeHasPassed] : [])];
}
