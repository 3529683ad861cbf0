/*
 * The stored mark of a run whose payload some workers could not read: their incarnations, in its placement rule.
 *
 * The commit that ends such an attempt extends the mark, and that of any other outcome removes it. A marked run waits for
 * the worker that `dispatch/next-reader.ts` names. A tracker before 0.25.0 ignores the mark.
 */
import { ruleOf, type StoredRule } from './placement-rule.js';
import type { RunPolicy } from './queue-rows.js';

/** Returns the policy with one more worker in its mark. */
export function withUnreadBy(policy: RunPolicy, incarnation: string): RunPolicy {
  const rule = JSON.parse(policy.placement?.text ?? '{}') as StoredRule;
  // `notNodes` makes the rule bind, also for trackers before 0.25.0.
  const marked = { ...rule, notNodes: rule.notNodes ?? [], unreadBy: [...(rule.unreadBy ?? []), incarnation] };
  return { ...policy, placement: ruleOf(JSON.stringify(marked)) };
}

/** Returns the policy without the mark. It keeps a rule, if only an empty one, because the default policy replaces none. */
export function withoutUnreadBy(policy: RunPolicy): RunPolicy {
  const rule = JSON.parse(policy.placement?.text ?? '{}') as StoredRule;
  delete rule.unreadBy;
  if (rule.notNodes?.length === 0) delete rule.notNodes;
  return { ...policy, placement: ruleOf(JSON.stringify(rule)) };
}
