import { mapFields } from '../../../../shared/job/given-fields.ts';
import { isSame, type Values } from './values.ts';

const isMessage = (value: unknown): boolean => value instanceof Object && !Array.isArray(value);
const byName = (steps: unknown): Map<string, unknown> =>
  new Map((steps as Values[]).map((step) => [step['name'] as string, step]));

/**
 * Merges two edits of a job by field, step and entry. Where both differ, mine counts, and `conflicts` has the path.
 *
 * @param hidden paths of hidden values that their edit has changed, such as workflow.load.script.environment.DB
 */
export function mergeJobs(
  base: Values,
  mine: Values,
  theirs: Values,
  hidden: readonly string[] = [],
): { job: Values; conflicts: string[] } {
  const conflicts: string[] = [];
  const members = (sides: Map<string, unknown>[], path: string): [string, unknown][] =>
    [...new Set(sides.slice(1).flatMap((side) => [...side.keys()]))].flatMap((name): [string, unknown][] => {
      const values = sides.map((side) => side.get(name));
      const isWrapper = (name === 'steps' || name === 'job') && values.some((each) => each instanceof Object);
      const value = merge(values, name, isWrapper ? path : `${path}${name}.`);
      return value === undefined ? [] : [[name, value]];
    });
  const merge = (sides: unknown[], name: string, path: string): unknown => {
    const [old, own, other] = sides;
    if (isSame(old, own) || isSame(own, other)) return other;
    if (isSame(old, other) && !hidden.some((each) => `${each}.`.startsWith(path))) return own;
    if (name === 'steps' && sides.every(Array.isArray)) return members(sides.map(byName), path).map(([, step]) => step);
    // A missing map is an empty one, whereas a missing message or step is a decision.
    if (sides.every((side) => isMessage(side) || (side === undefined && mapFields.has(name))))
      return Object.fromEntries(
        members(
          sides.map((side) => new Map(Object.entries(side ?? {}))),
          path,
        ),
      );
    conflicts.push(path.slice(0, -1));
    return own;
  };
  return { job: merge([base, mine, theirs], '', '') as Values, conflicts };
}
