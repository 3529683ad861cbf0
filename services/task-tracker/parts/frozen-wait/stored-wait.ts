/* A stored wait for parts is known only by its position. New code or new data may put other parts before that position. */
import { type ListedPart, noStep } from './step-phases.js';

/** The numbers of the parts that a wait has reported, and the last phase among them. */
export interface StoredWait {
  parts: number;
  failed: number;
  phase: number;
  /** Set if parts of later phases may be older than the wait: the run whose ids the reported parts have. */
  run?: string;
}

/** The parts that a runner has reached: those that this attempt has added, and those of these steps. */
export interface ReachedParts {
  names: ReadonlySet<string>;
  /** Labels of the steps. */
  steps: ReadonlySet<string>;
}

/** Whether a part that the runner had reached before its wait is not among the reported ones. */
export function lacksParts(reported: readonly ListedPart[], all: readonly ListedPart[], before: ReachedParts): boolean {
  const names = new Set(reported.map(({ name }) => name));
  return (
    [...before.names].some((name) => !names.has(name)) ||
    all.some(({ name, step, isOwn }) => isOwn && before.steps.has(step) && !names.has(name))
  );
}

/** Returns those of these parts that the runner has not reached. */
export function unreached(parts: readonly ListedPart[], { names, steps }: ReachedParts): ListedPart[] {
  return parts.filter(({ name, step, isOwn }) => isOwn && !names.has(name) && !steps.has(step));
}

/**
 * Returns the names of the unreached parts, and of all that those have added.
 *
 * @param all the oldest first
 * @param storedSteps labels of the ended steps in the journal. Any other step may have been reached under a new name.
 */
export function unreachedNames(
  all: readonly ListedPart[],
  reached: ReachedParts,
  storedSteps: ReadonlySet<string>,
): Set<string> {
  const parts = unreached(all, reached).filter(({ step }) => step === noStep || storedSteps.has(step));
  const names = new Map(parts.map(({ id, name }) => [id, name]));
  for (const { id, name, addedBy } of all) if (names.has(addedBy)) names.set(id, name);
  return new Set(names.values());
}
