import { GroupSet } from '../../../shared/access/group-set.ts';

/**
 * Node groups that a filter selects: their names, separated by commas. A name that ends with `*` stands for all groups
 * that begin with it. An empty text selects all groups.
 */
export type GroupChoice = string;

/** Whether a filter selects a group. */
export function isChosen(nodeGroup: string, choice: GroupChoice): boolean {
  return choice === '' || nodeGroup === choice || new GroupSet(choice.split(',')).has(nodeGroup);
}
