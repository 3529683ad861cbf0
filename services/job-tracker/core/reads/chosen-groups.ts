import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import type { GroupChoice } from '../../store/group-choice.ts';

const maxGroups = 1_000;
/** A name that no group has. */
const noGroup = ' ';
const patternForm = /^(?!$)[A-Za-z0-9._:-]{0,64}\*?$/;

/** Returns the groups that a request selects: one by its name, or several. Throws INVALID_ARGUMENT. */
export function chosenGroups(one: string, several: readonly string[]): GroupChoice {
  if (one !== '') return groupForm.test(one) ? one : noGroup;
  if (several.length > maxGroups)
    throw new LtsError('INVALID_ARGUMENT', `the request names ${several.length} groups; name at most ${maxGroups}`);
  const wrong = several.find((each) => !patternForm.test(each));
  if (wrong !== undefined)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `${quoted(wrong)} is no name of a group, nor its beginning with a * after it`,
    );
  return several.join(',');
}
