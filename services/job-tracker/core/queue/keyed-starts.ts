import { maxReadyPerKey } from '../../store/key-store.ts';
import type { Admit, Transition } from '../../store/transitions.ts';

/**
 * Takes the slots away from the keyed admits of a commit where the turn of their key would start other jobs than the first
 * that came. The store judges each admit by the runs that it has already, so it cannot know this.
 */
export function withoutUnfairStarts(transitions: Transition[]): Transition[] {
  if (!transitions.some((t) => isKeyed(t) && t.start !== undefined)) return transitions;
  const byKey = new Map<string, Admit[]>();
  let someLackSlot = false;
  for (const admit of transitions.filter(isKeyed)) {
    const name = `${admit.nodeGroup}\n${admit.policy.limitKey}`;
    byKey.getOrInsert(name, []).push(admit);
    someLackSlot ||= admit.start === undefined && admit.dueAt <= admit.createdAt;
  }
  const waiting = new Set<Transition>();
  for (const admits of byKey.values())
    if (needsTurn(admits, someLackSlot)) for (const admit of admits) waiting.add(admit);
  return waiting.size === 0 ? transitions : transitions.map((t) => (waiting.has(t) ? { ...t, start: undefined } : t));
}

function isKeyed(t: Transition): t is Admit {
  return t.kind === 'admit' && t.policy.limitKey !== undefined;
}

/** Whether one of a key's admits outranks or repeats another, or they would take more than one turn's share of too few slots. */
function needsTurn(admits: readonly Admit[], someLackSlot: boolean): boolean {
  if (admits.length === 1) return false;
  return (
    (someLackSlot && admits.length > maxReadyPerKey) ||
    admits.some(({ priority }) => priority !== admits[0]?.priority) ||
    new Set(admits.map(({ taskId }) => taskId)).size < admits.length
  );
}
