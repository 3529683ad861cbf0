import { expect, it } from 'vitest';
import { type KindView, mayWrite } from './kind-view.ts';

const kind = (field: string, ...writableGroups: string[]): KindView => ({
  name: 'thing',
  plural: 'things',
  fields: [{ name: field, form: 'text' }],
  writableGroups,
});

it.each([
  [kind('node_groups', 'shop', 'etl-*'), { node_groups: ['shop', 'etl-a*'] }, true],
  [kind('node_groups', 'shop', 'etl-*'), { node_groups: ['shop', 'mail'] }, false],
  [kind('node_groups', 'shop'), { node_groups: ['shop*'] }, false],
  [kind('node_groups', 'shop'), {}, false],
  [kind('node_groups', 'shop'), undefined, true],
  [kind('node_group', 'shop'), { node_group: '' }, false],
  [kind('node_group', '*'), {}, true],
  [kind('url'), undefined, false],
  [kind('url', '*'), {}, true],
])('offers changes only where the user has the role in all groups of the entry: %j %j', (view, values, expected) => {
  expect(mayWrite(view, values)).toBe(expected);
});
