/*
 * The stored mark of an at-most-once run with shards that says whether its hook `after` has begun.
 *
 * It is a last line of the run's checkpoint, so every tracker that has checkpoints stores and fences it. The hooks, the
 * rows of the store and older workers get the checkpoint without it. A missing mark proves nothing.
 */

/** Earlier attempts were not lost or interrupted in the hook. */
export interface HookMark {
  attempt: number;
  /** If false, this attempt does not call the hook before it has replaced the mark. */
  hasBegun: boolean;
}

const markPattern = /\nlts\.after (waits|begun) (\d+)$/;

/** Returns the text that follows the checkpoint. */
export function hookMarkText({ attempt, hasBegun }: HookMark): string {
  return `\nlts.after ${hasBegun ? 'begun' : 'waits'} ${attempt}`;
}

export function hookMarkIn(checkpoint: string): HookMark | undefined {
  const found = markPattern.exec(checkpoint);
  return found ? { attempt: Number(found[2]), hasBegun: found[1] === 'begun' } : undefined;
}

export function withoutHookMark(checkpoint: string): string {
  return checkpoint.replace(markPattern, '');
}
