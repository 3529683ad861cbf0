import { derivedId } from '../../../shared/ids.ts';

/**
 * The id of the run that repeats an ended one. It depends on the ended run alone, so the store recognises repeated
 * requests and makes one run. Its time is that of the end, so the store remembers it for longer than it keeps the ended
 * run.
 */
export function rerunIdOf({ id, endedAt }: { id: string; endedAt: number }): string {
  return derivedId(`retry of ${id}`, endedAt);
}
