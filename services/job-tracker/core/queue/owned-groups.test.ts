import { expect, it } from 'vitest';
import { OwnedGroups } from './owned-groups.ts';

const nothing = { executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } };

it('ignores later changes of a partition that was released', () => {
  const groups = new OwnedGroups(1_000);
  groups.adopt({ partition: 0, epoch: 1 }, { ...nothing, groups: [{ nodeGroup: 'g', waiting: 0, ready: 0 }] });
  groups.group('g', 0).executing++;
  groups.drop(0);
  groups.group('g', 0).executing--;
  expect([...groups.groups.keys()]).toEqual([]);
  groups.adopt({ partition: 0, epoch: 3 }, { ...nothing, groups: [] });
  expect(groups.group('g', 0)).toBe(groups.group('g', 0));
});
