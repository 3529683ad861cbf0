import { ruleOf } from '../placement-rule.js';
import type { RetryLaw } from '../../../../shared/job/ends/retry-delay.js';
import type { RunPolicy } from '../queue-rows.js';

const defaults: RunPolicy = Object.freeze({ maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false });

/**
 * End of a policy whose placement is a part of the job's demand. The text of the rule comes last, so that stores can
 * find the demands of jobs. See `demandOf`.
 */
export const bindingEnd = '"]';

/** Part of the policy of an erased run. postgres/functions/is_erased.sql has it too. */
export const erasedMark = '{"erased":true}';

/** The last policy with a text, which many jobs in a row may share. */
let last = { policy: defaults, text: '' };

/** Returns the stored text of a policy. It is empty for the default policy. */
export function policyText(policy: RunPolicy): string {
  if (policy !== last.policy) last = { policy, text: textOf(policy) };
  return last.text;
}

function textOf(policy: RunPolicy): string {
  const { placement, parent, step, rootTime, followers, titled, limitKey, startWithinMs, retry } = policy;
  if (
    placement === undefined &&
    parent === undefined &&
    rootTime === undefined &&
    followers === undefined &&
    titled === undefined &&
    limitKey === undefined &&
    startWithinMs === undefined &&
    policy.maxDebounceMs === undefined &&
    policy.inherited === undefined &&
    policy.erased === undefined &&
    policy.passesMessages === undefined &&
    retry === undefined &&
    policy.maxRetryTimes === 0 &&
    policy.timeoutMs === 0 &&
    policy.maxLost === 3 &&
    !policy.failOnLoss
  )
    return '';
  const head = [policy.maxRetryTimes, policy.timeoutMs, policy.maxLost, policy.failOnLoss ? 1 : 0];
  const more: Further[] = [];
  if (parent !== undefined) {
    const { basePriority, hasItems, occurrence, waitNumber, origin } = policy;
    more.push({ parent, step, basePriority, hasItems, occurrence, waitNumber, origin });
  }
  if (rootTime !== undefined) more.push({ rootTime });
  if (followers !== undefined) more.push({ followers });
  if (titled) more.push({ titled });
  if (policy.erased) more.push({ erased: true });
  if (policy.inherited !== undefined) more.push({ inherited: policy.inherited });
  if (policy.passesMessages !== undefined) more.push({ passesMessages: policy.passesMessages });
  // postgres/functions/keys/key_of.sql finds the key in this text.
  if (limitKey !== undefined) more.push({ limitKey });
  // postgres/functions/commit/admit_beside.sql finds this one in the text of a stored run.
  if (startWithinMs !== undefined) more.push({ startWithinMs });
  if (policy.maxDebounceMs !== undefined) more.push({ maxDebounceMs: policy.maxDebounceMs });
  if (placement !== undefined) more.push(placement.binds ? placement.text : [placement.text]);
  if (more.length > 0) return JSON.stringify([...head, retry ?? null, ...more]);
  return JSON.stringify(retry === undefined ? head : [...head, retry]);
}

/** Rare fields of a policy. A placement is its text, in a list if it does not bind. */
type Further =
  | Pick<RunPolicy, 'parent' | 'step' | 'basePriority' | 'hasItems' | 'occurrence' | 'waitNumber' | 'origin'>
  | Pick<RunPolicy, 'inherited'>
  | Pick<RunPolicy, 'passesMessages'>
  | { rootTime: number }
  | { followers: readonly string[] }
  | { titled: true }
  | { erased: true }
  | { limitKey: string }
  | { startWithinMs: number }
  | { maxDebounceMs: number }
  | string
  | [string];

type StoredPolicy = [
  maxRetryTimes: number,
  timeoutMs: number,
  maxLost: number,
  failOnLoss: number,
  retry?: RetryLaw | null,
  ...Further[],
];

const parsed = new Map<string, RunPolicy>();

/** Parses a stored policy. The result is shared and must not be changed. */
export function policyOf(text: string | null): RunPolicy {
  if (text === null || text === '') return defaults;
  const known = parsed.get(text);
  if (known !== undefined) return known;
  const [maxRetryTimes, timeoutMs, maxLost, failOnLoss, retry, ...more] = JSON.parse(text) as StoredPolicy;
  const policy: RunPolicy = Object.freeze({
    maxRetryTimes,
    timeoutMs,
    maxLost,
    failOnLoss: failOnLoss === 1,
    ...(retry ? { retry } : {}),
    ...Object.assign({}, ...more.map(furtherOf)),
  });
  // Usually there are few policies. A flood of different ones must not fill the memory.
  if (parsed.size >= 1_000) parsed.clear();
  parsed.set(text, policy);
  return policy;
}

function furtherOf(stored: Further): Partial<RunPolicy> {
  if (typeof stored === 'object' && !Array.isArray(stored)) return stored;
  return { placement: ruleOf(typeof stored === 'string' ? stored : stored[0]) };
}
