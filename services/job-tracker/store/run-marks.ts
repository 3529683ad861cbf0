import { type PlacementRule, ruleOf } from './placement-rule.ts';

/** The facts of a run that change between its attempts. The stores keep them in its policy, and read none. */
export interface Marks {
  /** The runner of an at-most-once run has returned, so its attempts only wait for its parts. */
  onlyWaits?: true | undefined;
  /** With `onlyWaits`: the schedule of the run is deleted, so no retry or sleep follows the wait. */
  isLastWait?: true | undefined;
  /** The journal of the run has chunks. See `journal-store.ts`. */
  hasChunks?: true | undefined;
  /** The workers that could not read the payload, by `readerId`. The run waits for others: `dispatch/next-readers.ts`. */
  unreadBy?: readonly string[] | undefined;
  /** Members of the payload that some worker does not know. The run waits for one that has not said so. */
  unknownMembers?: readonly string[] | undefined;
}

/** The tag that a worker needs for a run with the mark. No worker sends these: the tracker derives them from its offer. */
export const markTags: Readonly<Record<'onlyWaits' | 'hasChunks', string>> = {
  onlyWaits: 'lts.can:kept-endings',
  hasChunks: 'lts.can:journal-chunks',
};

export function isMarkTag(tag: string): boolean {
  return Object.values(markTags).includes(tag);
}

/** The members of a policy that decide which workers may run it. */
export interface WorkerNeeds {
  placement?: PlacementRule | undefined;
  marks?: Marks | undefined;
}

/** Returns the policy with these marks, or the same object if that changes nothing. An undefined member removes its mark. */
export function withMarks<Policy extends WorkerNeeds>(policy: Policy, changes: Marks): Policy {
  const { marks, ...unmarked } = policy;
  if (Object.entries(changes).every(([name, value]) => marks?.[name as keyof Marks] === value)) return policy;
  const kept = Object.entries({ ...marks, ...changes }).filter(([, value]) => value !== undefined);
  return (kept.length === 0 ? unmarked : { ...unmarked, marks: Object.fromEntries(kept) }) as Policy;
}

/** Returns the rule by which a run gets its worker: its placement, and what its marks demand. Undefined means any worker. */
export function ruleFor({ placement, marks }: WorkerNeeds): PlacementRule | undefined {
  if (marks === undefined) return placement;
  const rule = placement ?? ruleOf('{}');
  const tags = Object.entries(markTags).flatMap(([name, tag]) => (marks[name as keyof Marks] ? tag : []));
  const { unreadBy, unknownMembers } = marks;
  return { ...rule, tags: [...(rule.tags ?? []), ...tags], unreadBy, unknownMembers, binds: true };
}
