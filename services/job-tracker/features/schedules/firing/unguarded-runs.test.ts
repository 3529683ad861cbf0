import { describe, expect, it } from 'vitest';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import { silentLogger } from '../../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { GuardedRun } from '../../../store/schedule-store.ts';
import { runKey } from '../../../store/task-key.ts';
import { UnguardedRuns } from './unguarded-runs.ts';
import { GuardedRuns } from './guarded-runs.ts';

const task = { nodeGroup: 'g', taskId: 't' };
const run = (seq: number, guarded: boolean): GuardedRun => ({
  seq,
  id: `run ${seq}`,
  nodeGroup: 'g',
  taskKey: runKey('t', guarded, seq),
  phase: 'active',
  dueAt: seq,
});

/** Starts with these runs in the store. The first `failures` reads fail. */
function start(stored: GuardedRun[], failures = 0) {
  const groups = new OwnedGroups(100);
  groups.adopt(
    { partition: 0, epoch: 1 },
    { groups: [], executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
  );
  const owned = groups.partitions.get(0);
  if (owned === undefined) throw new Error('not owned');
  const guarded = new GuardedRuns(() => undefined);
  const clock = new VirtualClock(1_000);
  let left = failures;
  const readUnguardedRuns = async (_group: string, _task: string, limit: number) => {
    if (left-- > 0) throw new LtsError('STORE_FAILED', 'not now');
    return stored.slice(0, limit);
  };
  const unguarded = new UnguardedRuns({ groups, guarded, store: { readUnguardedRuns }, clock, log: silentLogger });
  const count = () => new Promise<boolean>((resolve) => unguarded.count(owned, task, resolve));
  return { groups, guarded, clock, unguarded, count };
}

describe('runs from when a schedule had no limit', () => {
  it('may exist when a schedule was changed and they were not counted since', async () => {
    const { guarded, unguarded, count } = start([run(1, false)]);
    guarded.load(0, [run(2, true)]);
    expect([unguarded.mayExist({ ...task, version: 1 }), unguarded.mayExist({ ...task, version: 2 })]).toEqual([
      false,
      true,
    ]);
    expect(await count()).toBe(true);
    expect(unguarded.mayExist({ ...task, version: 2 })).toBe(false);
    expect(guarded.find('g', 't')?.runs.map(({ id }) => id)).toEqual(['run 2', 'run 1']);
    guarded.replaced('g', 't');
    expect(unguarded.mayExist({ ...task, version: 3 })).toBe(true);
    await count();
    expect(guarded.find('g', 't')?.runs).toHaveLength(2);
  });

  it('are read again when the counted ones have ended', async () => {
    const { guarded, unguarded, count } = start(Array.from({ length: 1_001 }, (_, i) => run(i + 1, false)));
    guarded.load(0, [run(2_000, true)]);
    await count();
    for (let seq = 1; seq < 1_000; seq++) guarded.ended(`run ${seq}`);
    expect(unguarded.mayExist({ ...task, version: 2 })).toBe(false);
    guarded.ended('run 1000');
    expect(unguarded.mayExist({ ...task, version: 2 })).toBe(true);
  });

  it('are counted when the store answers again, unless the partition was lost meanwhile', async () => {
    const { groups, guarded, clock, count } = start([run(1, false)], 2);
    const counted = count();
    await clock.advance(500);
    await clock.advance(500);
    expect(await counted).toBe(true);
    expect(guarded.find('g', 't')?.runs).toHaveLength(1);
    guarded.drop(0);
    const late = count();
    groups.drop(0);
    expect(await late).toBe(false);
    expect(guarded.find('g', 't')).toBeUndefined();
  });
});
