import type { NewlyReady } from '../queue-rows.ts';
import type { Promote, Start } from '../transitions.ts';
import { policyText } from './policy-text.ts';

/**
 * Gives the slots of a promote to the rows that it has made ready, both in their order. A row needs all that its task
 * carries, so one with a large job or a state waits for the dispatcher. postgres/functions/keys/give_turns.sql has the same.
 */
export function startsOfTurn(t: Promote, ready: readonly NewlyReady[], hasState: (seq: number) => boolean): Start[] {
  if (t.slots === undefined) return [];
  const slots = Map.groupBy(t.slots, ({ nodeGroup, type, policy }) => `${nodeGroup}\n${type}\n${policy}`);
  return ready.flatMap(({ seq, nodeGroup, type, policy, attempts, job }): Start[] => {
    const fitting = slots.get(`${nodeGroup}\n${type}\n${policyText(policy)}`) ?? [];
    const [slot] = fitting;
    if (slot === undefined || attempts > 0 || job === undefined || hasState(seq)) return [];
    fitting.shift();
    const { worker, fence } = slot;
    return [{ kind: 'start', partition: t.partition, seq, attempt: 1, worker, fence, at: t.now, wantJob: false }];
  });
}
