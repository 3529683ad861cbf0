import type { JSX } from 'preact';
import { t } from '../texts/texts.ts';
import { type WithJob, Names } from './names.tsx';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** The items that a confirmation applies to, and the list of their names. */
export interface Chosen<T> {
  chosen: readonly T[];
  names: JSX.Element;
}

/**
 * Returns a function that splits the results of a text search. Tasks that do not begin with the text are listed
 * separately and can be excluded, because "acme/" also finds "notacme/".
 *
 * @param askAgain called when the choice has changed
 */
export function prefixChoice(
  text: string,
  askAgain: () => void,
): <T extends WithJob>(found: readonly T[]) => Chosen<T> {
  const begins = ({ job }: WithJob): boolean => shownTaskId(job).toLowerCase().startsWith(text.toLowerCase());
  let withOthers = true;
  const toggle = (): void => {
    withOthers = !withOthers;
    askAgain();
  };
  return (found) => {
    const first = found.filter(begins);
    const others = found.filter((each) => !begins(each));
    if (others.length === 0 || (first.length === 0 && withOthers))
      return { chosen: found, names: <Names of={found} /> };
    return {
      chosen: withOthers ? found : first,
      names: (
        <>
          <Names of={first} />
          <label class="check">
            <input type="checkbox" checked={withOthers} onChange={toggle} />
            {t.search.elsewhere(others.length, text)}
          </label>
          <div class={withOthers ? '' : 'left-out'}>
            <Names of={others} />
          </div>
        </>
      ),
    };
  };
}
