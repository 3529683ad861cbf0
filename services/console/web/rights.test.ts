import { expect, it } from 'vitest';
import { toChoice, toRoles, withKind } from './rights.ts';

it.each([
  [['read'], 'viewer', ''],
  [['operate', 'read', 'submit'], 'operator', ''],
  [['read:shop', 'read:etl-*'], 'viewer', 'shop etl-*'],
  [['operate:shop', 'read:shop', 'submit:shop'], 'operator', 'shop'],
  [['administer'], 'administrator', ''],
  [['administer:shop'], 'exact', ''],
  [['read', 'operate:shop'], 'exact', ''],
  [['read', 'read:shop'], 'exact', ''],
])('the roles %j are the choice %s', (roles, kind, groups) => {
  const choice = toChoice(roles);
  expect(choice).toMatchObject({ kind, groups });
  expect(toRoles(choice).toSorted()).toEqual(roles.toSorted());
});

it.each([
  ['inspect:shop submit:etl-*', ['read:shop', 'read:etl-*']],
  ['read operate:shop', ['read:shop']],
  ['inspect', ['read']],
])('makes a viewer of the exact roles %s without adding a group', (roles, expected) => {
  expect(toRoles(withKind(toChoice(roles.split(' ')), 'viewer'))).toEqual(expected);
});
