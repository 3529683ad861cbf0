import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { CommitBatch, QueueStore } from '../../store/queue-store.ts';
import type { Transition } from '../../store/transitions.ts';
import { CommitPipeline, type PipelineOwner } from './commit-pipeline.ts';

const commitMs = 0.5;

const ofKind = (kind: Transition['kind'], members: object = {}): Transition =>
  ({ kind, partition: 0, nodeGroup: 'group', ...members }) as Transition;
const admit = (): Transition => ofKind('admit', { job: Buffer.alloc(10), policy: {} });

/** A pipeline whose store takes `commitMs` for each commit. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly pipeline: CommitPipeline;
  /** The time that each job of `steadily` took. */
  readonly steadyTimes: Promise<number>[] = [];
  commits = 0;
  hasBacklog = false;

  constructor() {
    const commit = async ({ transitions }: CommitBatch): Promise<unknown[]> => {
      this.commits++;
      await this.clock.sleep(commitMs);
      return [...transitions];
    };
    const owner = { epochOf: () => 1, onCommitted: () => undefined, hasBacklog: () => this.hasBacklog };
    this.pipeline = new CommitPipeline(
      { commit } as unknown as QueueStore,
      owner as unknown as PipelineOwner,
      this.clock,
    );
  }

  /** Returns the time until a transition is stored. */
  store(transition: Transition): Promise<number> {
    const addedAt = this.clock.monotonic();
    return new Promise((resolve) => this.pipeline.add(transition, () => resolve(this.clock.monotonic() - addedAt)));
  }

  /** Submits a job each millisecond. */
  async steadily(jobs: number): Promise<void> {
    for (let n = 0; n < jobs; n++) {
      this.steadyTimes.push(this.store(admit()));
      await this.clock.advance(1);
    }
  }

  /** Returns how often a caller goes through its transitions in 200 ms, if it waits for each. */
  async inTurn(...transitions: (() => Transition)[]): Promise<number> {
    let rounds = 0;
    void (async () => {
      for (; ; rounds++) for (const next of transitions) await this.store(next());
    })();
    await this.clock.advance(200);
    return rounds;
  }
}

describe('the pace of commits', () => {
  it('gathers a steady load into a commit every 5 ms', async () => {
    const fixture = new Fixture();
    await fixture.steadily(300);
    await fixture.clock.advance(10);
    expect(fixture.commits).toBeLessThan(75);
    expect(Math.max(...(await Promise.all(fixture.steadyTimes)))).toBeLessThanOrEqual(5 + commitMs);
  });

  it('holds nothing on an idle system, also after a steady load', async () => {
    const fixture = new Fixture();
    await fixture.steadily(100);
    for (let job = 0; job < 20; job++) {
      await fixture.clock.advance(20);
      const times = fixture.store(admit()).then(async (first) => [first, await fixture.store(ofKind('finish'))]);
      await fixture.clock.advance(10);
      expect(await times).toEqual([commitMs, commitMs]);
    }
  });

  it.each([1, 4])('does not slow down %i callers who wait for each answer', async (callers) => {
    const fixture = new Fixture();
    const loop = async (): Promise<void> => {
      for (;;) await fixture.store(admit()).then(() => fixture.clock.sleep(commitMs));
    };
    for (let n = 0; n < callers; n++) void loop();
    await fixture.clock.advance(200);
    expect(fixture.commits).toBeGreaterThan(190);
  });

  it('stops after a steady load when only such a caller is left', async () => {
    const fixture = new Fixture();
    await fixture.steadily(100);
    expect(await fixture.inTurn(admit)).toBeGreaterThan(300);
  });

  it.each<[string, (fixture: Fixture) => Promise<unknown>]>([
    ['a start', (fixture) => fixture.store(ofKind('start'))],
    ['a durable step', (fixture) => fixture.store({ kind: 'save', partition: 0, nodeGroup: 'group' } as Transition)],
    ['an end for which runs wait', (fixture) => Object.assign(fixture, { hasBacklog: true }).store(ofKind('finish'))],
    ['a full commit', (fixture) => Promise.all(Array.from({ length: 20 }, () => fixture.store(admit())))],
    ['a barrier', (fixture) => fixture.pipeline.barrier()],
    ['a shutdown', (fixture) => fixture.pipeline.idle()],
  ])('sends a held commit at once for %s', async (_, act) => {
    const fixture = new Fixture();
    await fixture.steadily(100);
    for (let n = 0; n < 5 && fixture.pipeline.depth !== 1; n++) await fixture.steadily(1);
    expect(fixture.pipeline.depth).toBe(1);
    let isDone = false;
    void act(fixture).then(() => (isDone = true));
    await fixture.clock.advance(commitMs);
    expect([isDone, fixture.pipeline.depth]).toEqual([true, 0]);
  });
});
