import { describe, expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { followCommits } from '../../../../test/kit/follow-commits.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { CommitPipeline, Settle } from '../queue/commit-pipeline.ts';
import { OwnedGroups, type OwnedPartition } from '../queue/owned-groups.ts';
import type { EndRuns, EndRunsOutcome, LeftRuns } from '../../store/schedule-store.ts';
import type { Transition } from '../../store/transitions.ts';
import { EndingRuns } from './ending-runs.ts';

const left: LeftRuns = { nodeGroup: 'g', taskId: 't', by: 'delete' };

/** Loads a partition with runs that must still end. Transitions wait for the test. */
function start() {
  const groups = new OwnedGroups(100);
  const load = (): OwnedPartition => {
    groups.adopt(
      { partition: 0, epoch: 1 },
      {
        groups: [{ nodeGroup: 'g', waiting: 0, ready: 2, limits: undefined }],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [left] },
      },
    );
    const owned = groups.partitions.get(0);
    if (owned === undefined) throw new Error('not owned');
    return owned;
  };
  const owned = load();
  const stored: { transition: Transition; settle: Settle<EndRuns> }[] = [];
  const pipeline = {
    add: (transition: Transition, settle: Settle<EndRuns>) => void stored.push({ transition, settle }),
  } as unknown as CommitPipeline;
  const ended: string[] = [];
  const follow = followCommits(groups, {
    runs: {
      admitted: () => undefined,
      ended: (id) => ended.push(id),
      waiting: () => undefined,
      active: () => undefined,
    },
  });
  const clock = new VirtualClock(1_000);
  const ending = new EndingRuns({
    groups,
    pipeline,
    dispatcher: { dispatch: () => undefined } as unknown as Dispatcher,
    follow,
    clock,
  });
  ending.adopted(0, [left]);
  /** Answers the last transition. */
  const answer = (seq: number, more: boolean): void => {
    const outcome: EndRunsOutcome = {
      kind: 'endRuns',
      cancelled: [{ id: `run ${seq}`, seq, placement: 'ready' }],
      left: more,
    };
    stored.at(-1)?.settle(outcome, undefined);
  };
  return { groups, load, owned, stored, ended, clock, answer };
}

describe('runs that must still end', () => {
  it('end part by part, and their task may start again when none is left', () => {
    const { groups, stored, ended, answer } = start();
    answer(1, true);
    expect([stored.length, ended, groups.isHalted('g', 't')]).toEqual([2, ['run 1'], true]);
    answer(2, false);
    expect([stored.length, ended, groups.isHalted('g', 't')]).toEqual([2, ['run 1', 'run 2'], false]);
  });

  it('are ended by another try after the store has failed', async () => {
    const { groups, stored, clock } = start();
    stored[0]?.settle(undefined, new LtsError('STORE_FAILED', 'not now'));
    expect([stored.length, groups.isHalted('g', 't')]).toEqual([1, true]);
    await clock.advance(500);
    expect(stored).toHaveLength(2);
  });

  it('are removed from memory while their partition is being released, and the rest is left to its next owner', () => {
    const { groups, owned, stored, ended, answer } = start();
    owned.leaving = true;
    answer(1, true);
    expect([stored.length, ended, groups.isHalted('g', 't')]).toEqual([1, ['run 1'], false]);
  });

  it('stay as the load returned them when the partition was loaded again meanwhile', () => {
    const { groups, load, stored, ended, answer } = start();
    load();
    answer(1, true);
    expect([stored.length, ended, groups.isHalted('g', 't')]).toEqual([1, [], false]);
  });
});
