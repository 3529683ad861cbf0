import { list, text } from '../../../shared/config/kinds.ts';

/** The --group option of list commands. */
export const groupsOption = {
  // Splitting here would drop an empty value, which would then select all groups.
  schema: list(text(), { commas: false }),
  description:
    'Only these groups, separated by commas. Can be repeated. `etl-*` stands for all that begin with `etl-`.',
} as const;

/** Converts the values of --group to request fields. */
export function groupFilter(values: readonly string[] = []): { node_group: string } | { node_groups: string[] } {
  const given = values.join(',');
  return /[,*]/.test(given) ? { node_groups: given.split(',').map((each) => each.trim()) } : { node_group: given };
}
