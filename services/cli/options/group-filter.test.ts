import { expect, it } from 'vitest';
import { groupFilter, groupsOption } from './group-filter.ts';

it('selects the groups of every --group', () => {
  expect(groupFilter()).toEqual({ node_group: '' });
  expect(groupFilter(['a'])).toEqual({ node_group: 'a' });
  expect(groupFilter(['a, b', 'etl-*'])).toEqual({ node_groups: ['a', 'b', 'etl-*'] });
});

it('does not take an empty value for all groups', () => {
  expect(groupsOption.schema.read([''])).toBeUndefined();
});
