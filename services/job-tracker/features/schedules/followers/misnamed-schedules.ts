import { hashedTaskIds } from '../../../../../shared/job/names/hashed-names.ts';
import type { WithStatus } from '../../../store/status-store.ts';

/**
 * `followers` and `follows_all` hold exact task ids. Returns what is wrong with the first of these names that is only the
 * original text of a typed or imported schedule, and so would never match.
 */
export async function misnamedSchedule(
  { status }: WithStatus<'findSchedule'>,
  nodeGroup: string,
  names: readonly string[],
): Promise<string | undefined> {
  for (const name of names)
    for (const hashed of hashedTaskIds(name))
      if ((await status.findSchedule(nodeGroup, hashed)) && !(await status.findSchedule(nodeGroup, name)))
        return `needs the task id ${hashed} in place of ${name}`;
  return undefined;
}
