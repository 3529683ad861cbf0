/*
 * The column `policy`: a JSON array of four numbers, the law of retries, and the further members. SQL only passes it on;
 * a member that SQL needs is copied into a column of its own.
 */
import { ruleOf } from '../placement-rule.ts';
import type { RetryLaw } from '../../../../shared/job/ends/retry-delay.ts';
import { allRulesOpen } from './open-rules.ts';
import type { RunPolicy } from '../queue-rows.ts';

const defaults: RunPolicy = Object.freeze({ maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false });

/** The policy of a job that sets nothing. Most jobs have it, so its text is short. */
const plain: RunPolicy = Object.freeze({ ...defaults, open: allRulesOpen });
const plainText = '[]';

/** The last policy with a text, which many jobs in a row may share. */
let last = { policy: defaults, text: '' };

/** Returns the stored text of a policy. It is empty for the default policy. */
export function policyText(policy: RunPolicy): string {
  if (policy !== last.policy) last = { policy, text: textOf(policy) };
  return last.text;
}

function textOf(policy: RunPolicy): string {
  if (isSame(policy, policy.open === undefined ? defaults : plain)) return policy.open === undefined ? '' : plainText;
  const { maxRetryTimes, timeoutMs, maxLost, failOnLoss, retry, placement, ...members } = policy;
  const head = [maxRetryTimes, timeoutMs, maxLost, failOnLoss ? 1 : 0];
  const more: Further[] = Object.values(members).some((value) => value !== undefined) ? [members] : [];
  if (placement !== undefined) more.push(placement.text);
  return JSON.stringify(retry === undefined && more.length === 0 ? head : [...head, retry ?? null, ...more]);
}

function isSame(policy: RunPolicy, usual: RunPolicy): boolean {
  for (const name in policy) if (policy[name as keyof RunPolicy] !== usual[name as keyof RunPolicy]) return false;
  return true;
}

/** Some members of a policy, or the text of its placement. Releases before 0.26.0 put some such texts into a list. */
type Further = Partial<RunPolicy> | string | [string];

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
  if (text === plainText) return plain;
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
