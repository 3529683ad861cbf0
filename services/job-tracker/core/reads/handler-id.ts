import { derivedId } from '../../../../shared/ids.ts';

/** Returns the id of the job that handles the end of a run. */
export function handlerIdOf({ id, endedAt }: { id: string; endedAt: number }): string {
  return derivedId(`failure of ${id}`, endedAt);
}
