import type { StepItem__Output } from '../../../../shared/grpc/generated/lts/v1/StepItem.ts';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { listOf, maxTime, refuse, refuseSeconds, whole } from '../../../../shared/job/field-checks.ts';
import { retryPolicyCheck } from '../../../../shared/job/job-fields.ts';
import { InvalidName, nameFault } from '../../../../shared/job/names/name-rule.ts';
import { maxSignals, maxSleepMs, signalNameCheck } from '../../../../shared/job/run-state.ts';
import { derivedId } from '../../../../shared/ids.ts';
import { batchWaitPrefix } from '../../../../shared/workflow/journal.ts';

/** A report that is well-formed. */
export interface CheckedItem extends StepItem__Output {
  /** The mistake in a name or a duration. The job's code may have got those from its data, so it can catch this as a failed step. */
  invalid: string | undefined;
}

const maxItems = 1_000;
const maxWaitMs = 100 * maxSleepMs;
const namesCheck = listOf(signalNameCheck(false), maxSignals);
const failureOutcomes: readonly unknown[] = ['UNSPECIFIED', 'EXCEPTION', 'FAILED', 'LATER', 'SLEEPS'].map(
  (name) => `ATTEMPT_OUTCOME_${name}`,
);

/** Checks all reports before the first is applied. Throws INVALID_ARGUMENT for a mistake of the worker itself. */
export function checkItems(items: readonly StepItem__Output[]): CheckedItem[] {
  if (items.length === 0 || items.length > maxItems) refuse('items', `${items.length} entries long`, 'send 1 to 1,000');
  return items.map((item) => {
    const { name, begin, result, error, wait, end } = item;
    if (!(begin || result || error || wait || end))
      refuse('items', name, 'give each one of begin, result, error, wait and end');
    if (result?.json) checkJson(result.json);
    if (error) checkFailure(error);
    const fault = end ? undefined : faultOfName(name);
    if (fault === undefined) return { ...item, invalid: wait ? faultOfWait(name, wait) : undefined };
    const storedName = `(invalid name ${derivedId(name, 0).slice(-8)})`;
    return { ...item, name: storedName, invalid: new InvalidName('the name of a step', name, fault).message };
  });
}

function faultOfName(name: string): string | undefined {
  // The step of a batch has a prefix and a count around the quoted name of the batch, so it may be longer than a name.
  const isLongBatch = name.startsWith(batchWaitPrefix) && name.length <= 2_100;
  return isLongBatch ? nameFault(name.replaceAll(/[^\p{Cc}]/gu, '') || batchWaitPrefix) : nameFault(name);
}

function checkJson(text: string): void {
  try {
    JSON.parse(text);
  } catch {
    refuse('json', 'no valid JSON', 'send the result as JSON, so a text in quotes');
  }
}

function checkFailure(failure: NonNullable<StepItem__Output['error']>): void {
  const { outcome, delay, max_retry_times: retries = 0, retry_policy: policy } = failure;
  if (!failureOutcomes.includes(outcome)) refuse('outcome', outcome, 'give EXCEPTION, FAILED, LATER or SLEEPS');
  whole(0, maxSleepMs, ' (milliseconds)')(delay, 'delay');
  whole(0, 1_000, '')(retries, 'max_retry_times');
  if (policy) retryPolicyCheck(policy, 'retry_policy');
}

function faultOfWait(
  name: string,
  { signals, messages, duration, until }: NonNullable<StepItem__Output['wait']>,
): string | undefined {
  if (signals.length > 0 && messages.length > 0)
    refuse('messages', messages, 'a wait takes signals or messages, not both');
  if (duration !== undefined && until !== 0) refuse('until', until, 'the wait has a duration; give only one');
  if (signals.length + messages.length === 0 && duration === undefined && until === 0)
    refuse('wait', 'empty', 'give signals, messages, duration or until');
  try {
    namesCheck(signals, `the signals of ${name}`);
    namesCheck(messages, `the messages of ${name}`);
    whole(0, maxWaitMs, ' (milliseconds)')(duration ?? 0, `the duration of ${name}`);
    whole(0, maxTime, ' (milliseconds since 1970)')(until, `the end of ${name}`);
    refuseSeconds(`the end of ${name}`, until);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
