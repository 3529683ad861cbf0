/*
 * The stored mark of an at-most-once run whose runner has returned, and whose next attempts only wait for its parts.
 *
 * The commit that keeps the runner's outcome sets the mark in the run's placement rule, and a sleep or retry removes it.
 * The mark demands a tag that no worker sends: a tracker adds it to the workers that set `kept_endings`. So a tracker
 * before 0.23.0, which would send a task without the kept ending, finds no worker for the run.
 */
import { type PlacementRule, ruleOf, type StoredRule } from './placement-rule.js';
import type { RunPolicy } from './queue-rows.js';

export const keptEndingsTag: string = 'lts.can:kept-endings';

/** Whether a run has the mark. */
export function onlyWaits({ placement }: RunPolicy): boolean {
  return placement?.onlyWaits === true;
}

/** Returns the rule with the mark. */
export function markedRule(placement: PlacementRule | undefined): PlacementRule {
  const rule = storedRuleOf(placement);
  return ruleOf(JSON.stringify({ ...rule, tags: [...(rule.tags ?? []), keptEndingsTag], onlyWaits: true }));
}

/** Returns the policy with the mark. */
export function withOnlyWaits(policy: RunPolicy): RunPolicy {
  return { ...policy, placement: markedRule(policy.placement) };
}

/** Whether the schedule of a run with the mark is deleted, so that no retry or sleep follows its wait. */
export function isLastWait({ placement }: RunPolicy): boolean {
  return placement?.isLastWait === true;
}

/** Returns the policy with the mark, for a run whose schedule is deleted. The store notes that only for one attempt. */
export function withLastWait(policy: RunPolicy): RunPolicy {
  const { placement } = onlyWaits(policy) ? policy : withOnlyWaits(policy);
  return { ...policy, placement: ruleOf(JSON.stringify({ ...storedRuleOf(placement), isLastWait: true })) };
}

/** Returns the policy that a run with the mark had before. */
export function withoutOnlyWaits(policy: RunPolicy): RunPolicy {
  const { tags = [], onlyWaits: _onlyWaits, ...rule } = storedRuleOf(policy.placement);
  const text = JSON.stringify({ ...rule, ...(tags.length > 1 && { tags: tags.slice(0, -1) }) });
  return { ...policy, placement: text === '{}' ? undefined : ruleOf(text) };
}

function storedRuleOf(placement: PlacementRule | undefined): StoredRule {
  return JSON.parse(placement?.text ?? '{}') as StoredRule;
}
