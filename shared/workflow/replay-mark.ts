/*
 * The mark that a worker of 0.25.0 stores while its runner may have used incomplete results of `waitForParts`. It is a line
 * of the checkpoint, like the hook mark, which may follow it.
 */
import { withoutHookMark } from '../shards/hook-mark.ts';

const markPattern = /\nlts\.replay \d+$/;

export function hasReplayMark(checkpoint: string): boolean {
  return markPattern.test(withoutHookMark(checkpoint));
}

/** Returns the runner's own value of a stored checkpoint. */
export function withoutMarkLines(checkpoint: string): string {
  return withoutHookMark(checkpoint).replace(markPattern, '');
}
