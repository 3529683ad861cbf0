import { expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { Admit, Cancel } from '../../store/transitions.ts';
import { RunningParts } from '../queue/running-parts.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import type { EndingRuns } from './ending-runs.ts';
import { RunParts } from './run-parts.ts';
import { partsTask } from '../../store/task-key.ts';

/** The parts of run `run`, which the store finds like this. */
function open(find = (): Promise<Partial<InstanceRow>> => Promise.resolve({ endedAt: 0 })): {
  parts: RunParts;
  cancelled: string[];
  part: Admit & Execution;
  clock: VirtualClock;
  partitions: Map<number, object>;
  failures: Error[];
} {
  const clock = new VirtualClock();
  const cancelled: string[] = [];
  const partitions = new Map([[0, {}]]);
  const failures: Error[] = [];
  const ending = {
    end: ({ taskId = '' }: Cancel, _by: string, settle: (outcome?: object, error?: Error) => void) => {
      if (failures.length > 0) return settle(undefined, failures.shift());
      cancelled.push(taskId);
      settle({});
    },
  };
  const parts = new RunParts(
    {
      partitions,
      executions: new Map(),
      runningParts: new RunningParts(),
    } as unknown as OwnedGroups,
    () => ending as unknown as EndingRuns,
    { cancelled: () => undefined } as unknown as FollowCommits,
    { status: { findInstance: () => find() as Promise<InstanceRow>, listByIds: () => Promise.reject(new Error()) } },
    clock,
    2,
  );
  const part = { partition: 0, nodeGroup: 'g', policy: { parent: 'run' } } as unknown as Admit & Execution;
  return { parts, cancelled, part, clock, partitions, failures };
}

it('cancels the parts that are left when their run ends', async () => {
  const { parts, cancelled, part } = open();
  void parts.ended('another');
  parts.added(part);
  void parts.ended('run');
  await parts.cancelled;
  expect(cancelled).toEqual([partsTask('run')]);
  void parts.ended('run');
  expect(cancelled).toHaveLength(1);
});

it.each([
  [{ endedAt: 5, state: 'FAILED' }, [partsTask('run')]],
  [{ endedAt: 0, state: 'CANCELLING' }, [partsTask('run')]],
  [{ endedAt: 0, state: 'WAITING' }, []],
] as const)(
  'lets a part wait until it knows what became of its run under an earlier owner: %j',
  async (run, expected) => {
    const { parts, cancelled, part } = open(() => Promise.resolve(run));
    const check = parts.check(part, part.policy);
    expect(parts.check(part, part.policy)).toBe(check);
    await check;
    expect(cancelled).toEqual(expected);
    expect(parts.check(part, part.policy)).toBeUndefined();
  },
);

it('asks for the run again a second after the store has failed', async () => {
  const answers = [() => Promise.reject(new Error('away')), () => Promise.resolve({ endedAt: 5 })];
  const { parts, cancelled, part, clock } = open(() => answers.shift()?.() ?? Promise.resolve({}));
  const failed = parts.check(part, part.policy);
  await clock.advance(2_000);
  await failed;
  await parts.check(part, part.policy);
  expect(cancelled).toEqual([partsTask('run')]);
});

it.each([
  [1, []],
  [2, [partsTask('run')]],
])('cancels parts that only an earlier attempt can have added: attempt %i', (attempt, expected) => {
  const { parts, cancelled, part } = open();
  parts.cancelling({ ...part, id: 'run', attempt, policy: { ...part.policy, parent: undefined } });
  expect(cancelled).toEqual(expected);
});

it('counts the parts of a run, but not those that were there before', () => {
  const { parts, part } = open();
  parts.added(part);
  parts.added(part);
  expect(parts.hasRoom(part)).toBe(false);
  parts.notStored(part);
  expect(parts.hasRoom(part)).toBe(true);
});

it.each([
  ['lives again after a rewind', 0, []],
  ['has ended', 5, [partsTask('run')]],
])('decides a failed cancel anew when the partition is loaded again, and the run %s', async (_, endedAt, expected) => {
  const { parts, cancelled, part, clock, partitions, failures } = open(() => Promise.resolve({ endedAt }));
  parts.added(part);
  failures.push(new Error('the store has moved'));
  void parts.cancelBeforeEnd({ ...part, id: 'run' }, false);
  partitions.set(0, {});
  parts.adopted(0);
  await clock.advance(2_000);
  await parts.check(part, part.policy);
  expect(cancelled).toEqual(expected);
});
