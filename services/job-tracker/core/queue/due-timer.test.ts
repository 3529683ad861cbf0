import { describe, expect, it } from 'vitest';
import { followCommits } from '../../../../test/kit/follow-commits.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { CommitPipeline } from './commit-pipeline.ts';
import { OwnedGroups } from './owned-groups.ts';
import type { Promote } from '../../store/transitions.ts';
import { DueTimer } from './due-timer.ts';

const hour = 3_600_000;

/** A timer over one partition. Promoted rows leave the list. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly promotedAt: number[] = [];
  readonly timer: DueTimer;

  constructor() {
    const groups = new OwnedGroups(1_000);
    groups.adopt(
      { partition: 0, epoch: 1 },
      { groups: [], executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
    );
    const pipeline = {
      appendToEachCommit: () => undefined,
      add: ({ now }: Promote, settle: (outcome: unknown, error: undefined) => void) => {
        this.promotedAt.push(now);
        settle(
          { kind: 'promote', ready: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
          undefined,
        );
      },
    } as unknown as CommitPipeline;
    this.timer = new DueTimer(groups, pipeline, followCommits(groups), this.clock);
  }
}

describe('DueTimer', () => {
  it('promotes a row at its due time, once', async () => {
    const { clock, timer, promotedAt } = new Fixture();
    const due = clock.now() + 2_500;
    timer.dueAt(0, due);
    await clock.advance(2_499);
    expect(promotedAt).toEqual([]);
    await clock.advance(1);
    expect(promotedAt).toEqual([due]);
    await clock.advance(10_000);
    expect(promotedAt).toHaveLength(1);
  });

  it('promotes within a second after the clock jumps beyond the due time', async () => {
    const { clock, timer, promotedAt } = new Fixture();
    timer.dueAt(0, clock.now() + hour);
    await clock.advance(5_000);
    clock.step(hour);
    await clock.advance(1_000);
    expect(promotedAt).toHaveLength(1);
  });

  it('promotes nothing early or twice when the clock jumps back', async () => {
    const { clock, timer, promotedAt } = new Fixture();
    const due = clock.now() + 2_000;
    timer.dueAt(0, due);
    await clock.advance(1_500);
    clock.step(-hour);
    await clock.advance(hour);
    expect(promotedAt).toEqual([]);
    await clock.advance(500);
    expect(promotedAt).toEqual([due]);
  });

  it('leaves no row waiting for a timer that was set before a jump', async () => {
    const { clock, timer, promotedAt } = new Fixture();
    timer.dueAt(0, clock.now() + 5 * hour);
    clock.step(hour);
    timer.dueAt(0, clock.now() + 300);
    await clock.advance(300);
    expect(promotedAt).toHaveLength(1);
  });
});
