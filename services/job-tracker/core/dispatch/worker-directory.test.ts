import { beforeEach, describe, expect, it } from 'vitest';
import { StreamWriter } from '../../../../shared/grpc/stream-writer.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { type Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { Worker } from './worker.ts';
import { WorkerDirectory } from './worker-directory.ts';
import { type RawTask, type RawWorkResponse, WorkerSession } from './worker-session.ts';

const graceMs = 10_000;
const policy = { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false };

class Fixture {
  readonly clock = new VirtualClock();
  readonly groups = new OwnedGroups(1_000);
  readonly drained = new Set<string>();
  readonly lost: string[] = [];
  readonly unstarted: string[] = [];
  readonly slots: string[] = [];
  readonly ends: (string | undefined)[] = [];
  readonly repaired: [string, Record<string, unknown>][] = [];
  readonly directory = new WorkerDirectory(
    this.groups,
    {
      slotsChanged: (group) => this.slots.push(group),
      lost: (execution) => this.lost.push(execution.id),
      unstarted: (execution) => this.unstarted.push(execution.id),
      repaired: (kind, fields) => this.repaired.push([kind, fields]),
    },
    {
      trackerId: () => 'jt',
      storeId: () => 'store',
      isDrained: (nodeId) => this.drained.has(nodeId),
      graceMs,
      pingIntervalMs: 1_000,
    },
    this.clock,
    silentLogger,
  );

  adopt(executing: { id: string; incarnation: string }[] = []): void {
    const rows = executing.map(({ id, incarnation }, seq) => ({
      seq,
      id,
      nodeGroup: 'g',
      taskId: id,
      type: 'default',
      priority: 100,
      dueAt: 0,
      scheduledAt: 0,
      attempt: 1,
      fence: 1,
      worker: { nodeId: 'w', incarnation },
      assignedAt: 0,
      isAhead: false,
      cancelling: false,
      retryTimes: 0,
      lostTimes: 0,
      policy,
    }));
    this.groups.adopt(
      { partition: 0, epoch: 4 },
      { groups: [], executing: rows, nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
    );
    this.groups.confirm([{ partition: 0, epoch: 4 }], Number.POSITIVE_INFINITY);
    this.directory.adopted(0);
  }

  connect(
    incarnation: string,
    predecessors: string[] = [],
    nodeId = 'w',
    masterToken = 0,
    monotonic = 0,
  ): { worker: Worker; session: WorkerSession; frames: RawWorkResponse[] } {
    const frames: RawWorkResponse[] = [];
    const stream = { write: (frame: RawWorkResponse) => frames.push(frame) > 0, once: () => undefined };
    const writer = new StreamWriter<RawWorkResponse>(stream, { onStall: () => undefined, clock: this.clock });
    const session = new WorkerSession(
      { writer, end: (error) => this.ends.push(error?.reason), room: () => undefined, read: () => undefined },
      this.clock.monotonic(),
    );
    const hello = {
      node_id: nodeId,
      incarnation,
      node_group: 'g',
      types: [],
      tags: [],
      type_rules: [],
      resources: {},
      release: '',
      shards: true,
      workflows: true,
      acks_in_tasks: false,
      takes_ahead: false,
      cut_types: [],
      coordinator: null,
      is_new: false,
      kept_endings: true,
      shards_only: false,
      known_epochs: [],
      work_threads: 4,
      host: '',
      pid: 0,
      version: '',
      predecessors,
      master_token: masterToken,
      monotonic,
    };
    return { worker: this.directory.open(hello, 'peer', session), session, frames };
  }
}

const kinds = (frames: RawWorkResponse[]): string[] => frames.flatMap((frame) => Object.keys(frame));
const held = (
  id: string,
  more: { attempt?: number; finished?: boolean } = {},
): { instance_id: string; attempt: number; finished: boolean; added_parts: boolean } => ({
  instance_id: id,
  attempt: 1,
  finished: false,
  added_parts: false,
  ...more,
});
const ids = (executions: Iterable<Execution>): string[] => [...executions].map(({ id }) => id);

describe('WorkerDirectory', () => {
  let fixture: Fixture;
  beforeEach(() => {
    fixture = new Fixture();
  });

  it('welcomes a worker, sends the owned partitions, and gives it no tasks before its inventory', () => {
    fixture.adopt();
    const { worker, frames } = fixture.connect('i1');
    fixture.directory.slots(worker, 4);
    expect(kinds(frames)).toEqual(['welcome', 'owns']);
    expect(frames[1]?.owns).toEqual({
      store_id: 'store',
      partitions: [{ partition: 0, epoch: 4 }],
      question: 1,
      rewound_at: 0,
    });
    expect(worker.credits).toBe(0);
    fixture.directory.inventory(worker, [], true);
    expect(worker.credits).toBe(4);
  });

  it("sends the newest time of the master's own clock to a master that is back", async () => {
    fixture.adopt();
    const { worker, session, frames } = fixture.connect('i1');
    fixture.directory.inventory(worker, [], true);
    fixture.directory.clocks.pong(worker, session, {
      nonce: 0,
      running: 0,
      blocked: 0,
      clock: 0,
      monotonic: 77,
      given_up: 0,
      load: 0,
    });
    await fixture.clock.advance(graceMs);
    expect(frames.at(-1)?.master?.heard).toBe(77);
  });

  it('keeps the mastership with the worker that confirms it in its answer, not with one that claimed it in its Hello', () => {
    fixture.adopt();
    const [former, present] = [fixture.connect('i1', [], 'former', 9), fixture.connect('i2', [], 'present')];
    fixture.directory.inventory(former.worker, [], true, 1, 0);
    expect(former.frames.some(({ master }) => master)).toBe(false);
    fixture.directory.inventory(present.worker, [], true, 1, 10);
    expect(present.frames.at(-1)?.master).toMatchObject({ self: true, node_id: 'present' });
    expect(former.frames.at(-1)?.master).toMatchObject({ self: false, node_id: 'present' });
  });

  it('declares no attempt lost before the end of the grace time, and all of them then', async () => {
    fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
    await fixture.clock.advance(graceMs - 1);
    expect(fixture.lost).toEqual([]);
    await fixture.clock.advance(1);
    expect(fixture.lost).toEqual(['a']);
  });

  it('keeps the attempts that the same incarnation lists, and sends the missing ones again', async () => {
    fixture.adopt([
      { id: 'a', incarnation: 'i1' },
      { id: 'b', incarnation: 'i1' },
    ]);
    const { worker } = fixture.connect('i1');
    fixture.directory.inventory(worker, [held('a')], true);
    await fixture.clock.advance(graceMs * 2);
    expect(fixture.lost).toEqual([]);
    expect(ids(worker.executions)).toEqual(['a', 'b']);
    expect(ids(worker.resend)).toEqual(['b']);
  });

  describe('of a cancelled attempt that the worker does not have', () => {
    const only = (): Execution => [...fixture.groups.executions.values()][0] as Execution;

    it("ends an attempt that was cancelled before the worker's inventory came", () => {
      fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
      only().cancelling = true;
      const { worker } = fixture.connect('i1');
      fixture.directory.inventory(worker, [], true);
      expect([ids(worker.resend), fixture.unstarted]).toEqual([[], ['a']]);
    });

    it('ends an attempt that waits to be sent again', () => {
      fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
      const { worker } = fixture.connect('i1');
      fixture.directory.inventory(worker, [], true);
      expect(ids(worker.resend)).toEqual(['a']);
      only().cancelling = true;
      fixture.directory.cancel(only());
      expect([ids(worker.resend), fixture.unstarted]).toEqual([[], ['a']]);
    });

    it('ends an attempt whose task could not be written', () => {
      fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
      const { worker } = fixture.connect('i1');
      fixture.directory.inventory(worker, [held('a')], true);
      only().cancelling = true;
      fixture.directory.notSent(worker, only());
      expect([ids(worker.resend), fixture.unstarted]).toEqual([[], ['a']]);
    });
  });

  it('asks a worker to stop attempts that are over', () => {
    fixture.adopt();
    const { worker, frames } = fixture.connect('i1');
    fixture.directory.inventory(worker, [held('old'), held('done', { finished: true })], true);
    expect(frames.find((frame) => frame.cancels)?.cancels?.attempts).toEqual([{ instance_id: 'old', attempt: 1 }]);
  });

  it('declares attempts lost at once if a new incarnation of the node does not list them as finished', () => {
    fixture.adopt([
      { id: 'a', incarnation: 'i1' },
      { id: 'b', incarnation: 'i1' },
    ]);
    const { worker } = fixture.connect('i2', ['i1']);
    expect(fixture.lost).toEqual([]);
    fixture.directory.inventory(worker, [held('a', { finished: true })], true);
    expect(fixture.lost).toEqual(['b']);
  });

  it('starts the grace time when a stream is lost, and voids its credits', async () => {
    fixture.adopt();
    const { worker, session } = fixture.connect('i1');
    fixture.directory.inventory(worker, [], true);
    fixture.directory.slots(worker, 4);
    fixture.directory.closed(worker, session, false);
    expect(worker.credits).toBe(0);
    const again = fixture.connect('i1');
    expect(again.worker).toBe(worker);
    fixture.directory.inventory(worker, [], true);
    expect(worker.credits).toBe(0);
    await fixture.clock.advance(graceMs * 2);
    expect([...fixture.directory.all()]).toEqual([worker]);
  });

  it('forgets a worker that has said Goodbye', () => {
    fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
    const { worker, session } = fixture.connect('i1');
    fixture.directory.closed(worker, session, true);
    expect(fixture.unstarted).toEqual(['a']);
    expect([...fixture.directory.all()]).toEqual([]);
  });

  it('asks all workers for their inventories when the partition was taken again', () => {
    fixture.adopt();
    const { worker, frames } = fixture.connect('i1');
    fixture.directory.inventory(worker, [], true);
    fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
    expect(kinds(frames)).toEqual(['welcome', 'owns', 'owns']);
    expect(worker.confirmed).toBe(false);
    expect(ids(worker.executions)).toEqual(['a']);
  });

  it('keeps a stream when an older Hello of its process arrives late', () => {
    const late = new Fixture();
    const { worker, session } = late.connect('one', [], 'w', 0, 2_000);
    expect(() => late.connect('one', [], 'w', 0, 1_000)).toThrow(/older/);
    expect([worker.session === session, late.ends]).toEqual([true, []]);
    for (const time of [2_000, 3_000, 0]) late.connect('one', [], 'w', 0, time);
    expect(late.ends).toEqual(['CANCELLED', 'CANCELLED', 'CANCELLED']);
  });

  it('lets the newer stream of one process supersede the older one', () => {
    fixture.adopt();
    const first = fixture.connect('i1');
    const second = fixture.connect('i1');
    expect(first.session.closed).toBe(true);
    // The Hello of the former stream may arrive last, and must not end its process.
    expect(fixture.ends).toEqual(['CANCELLED']);
    fixture.directory.closed(first.worker, first.session, false);
    expect(second.worker.session).toBe(second.session);
  });

  it('gives up an attempt that could not be written to a worker whose grace time is over', async () => {
    fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
    const { worker, session } = fixture.connect('i1');
    fixture.directory.inventory(worker, [held('a')], true);
    fixture.directory.closed(worker, session, false);
    await fixture.clock.advance(graceMs);
    expect(fixture.lost).toEqual(['a']);
    const late = fixture.groups.execute({ ...([...worker.executions][0] as Execution), id: 'late' }, 0);
    worker.executions.add(late);
    fixture.directory.notSent(worker, late);
    expect(fixture.unstarted).toEqual(['late']);
  });

  it('sends an attempt that could not be written when the worker is back', () => {
    fixture.adopt();
    const { worker } = fixture.connect('i1');
    fixture.directory.inventory(worker, [], true);
    const before = fixture.slots.length;
    const execution = { id: 'a' } as Execution;
    fixture.directory.notSent(worker, execution);
    expect(worker.resend).toEqual([execution]);
    expect(fixture.slots.length).toBe(before + 1);
  });

  it('starts no grace time for the workers of a released partition, even when it comes back', async () => {
    fixture.adopt([{ id: 'x', incarnation: 'i1' }]);
    const { worker, session } = fixture.connect('i1');
    fixture.directory.inventory(worker, [held('x')], true);
    fixture.groups.drop(0);
    fixture.directory.dropped([0], () => new LtsError('NOT_OWNER', 'moved'));
    fixture.directory.closed(worker, session, false);
    expect([...fixture.directory.all()]).toEqual([]);
    fixture.adopt([{ id: 'x', incarnation: 'i1' }]);
    const again = fixture.connect('i1');
    fixture.directory.inventory(again.worker, [held('x')], true);
    await fixture.clock.advance(2 * graceMs);
    expect(fixture.lost).toEqual([]);
  });

  it.each(['is back', 'is away'])(
    'gives a worker that connected before the takeover and %s the whole grace time after it',
    async (stands) => {
      const ahead = fixture.connect('i1');
      expect(kinds(ahead.frames)).toEqual(['welcome']);
      fixture.directory.closed(ahead.worker, ahead.session, false);
      await fixture.clock.advance(graceMs - 1_000);
      const { frames } = stands === 'is back' ? fixture.connect('i1') : ahead;
      fixture.adopt([{ id: 'x', incarnation: 'i1' }]);
      expect(kinds(frames)).toEqual(stands === 'is back' ? ['welcome', 'owns'] : ['welcome']);
      await fixture.clock.advance(graceMs - 1_000);
      expect(fixture.lost).toEqual([]);
      await fixture.clock.advance(2_000);
      expect(fixture.lost).toEqual(stands === 'is back' ? [] : ['x']);
    },
  );

  it('keeps the workers of other partitions when one is released', () => {
    fixture.adopt();
    const { worker } = fixture.connect('i1');
    fixture.directory.dropped([1], () => new LtsError('NOT_OWNER', 'moved'));
    expect([...fixture.directory.all()]).toEqual([worker]);
    expect(worker.session).toBeDefined();
  });

  it('gives a drained worker nothing new, but sends again what it was given before', () => {
    fixture.adopt([{ id: 'x', incarnation: 'i1' }]);
    const { worker } = fixture.connect('i1');
    fixture.drained.add('w');
    fixture.directory.drainedChanged();
    fixture.directory.slots(worker, 4);
    fixture.directory.inventory(worker, [], true);
    expect([worker.credits, worker.ownCredits]).toEqual([0, 4]);
    expect(fixture.directory.ofGroup('g').canRun('default')).toBe(false);
    expect(ids(worker.resend)).toEqual(['x']);
    expect(fixture.connect('i2').worker.drained).toBe(true);
    fixture.slots.length = 0;
    fixture.drained.clear();
    fixture.directory.drainedChanged();
    expect(worker.credits).toBe(4);
    expect(fixture.slots).toContain('g');
  });

  it('gives nothing more to a worker that has announced its end, until it connects again', () => {
    fixture.adopt();
    const { worker } = fixture.connect('i1');
    fixture.directory.inventory(worker, [], true);
    fixture.directory.slots(worker, 4);
    fixture.directory.slots(worker, 4, true);
    expect([worker.credits, fixture.directory.ofGroup('g').canRun('default')]).toEqual([0, false]);
    const again = fixture.connect('i1').worker;
    fixture.directory.inventory(again, [], true);
    fixture.directory.slots(again, 4);
    expect(again.credits).toBe(4);
  });

  describe('that asks a connected worker again', () => {
    const everyMs = 60_000;
    const question = (frames: RawWorkResponse[]): number =>
      frames.flatMap((frame) => frame.owns?.question ?? []).at(-1) as number;

    /** Connects a worker that has answered its first inventory request with these attempts of the store. */
    async function working(fixture: Fixture, listed: string[]): Promise<ReturnType<Fixture['connect']>> {
      fixture.adopt(listed.map((id) => ({ id, incarnation: 'i1' })));
      const connected = fixture.connect('i1');
      fixture.directory.inventory(
        connected.worker,
        listed.map((id) => held(id)),
        true,
        question(connected.frames),
      );
      fixture.directory.slots(connected.worker, 4);
      await fixture.clock.advance(everyMs);
      return connected;
    }

    it('sends lost attempts again, while the worker continues to get tasks', async () => {
      const { worker, frames } = await working(fixture, ['a', 'b', 'c']);
      fixture.directory.askAgain();
      expect(question(frames)).toBe(2);
      expect(worker.credits).toBe(4);
      fixture.directory.inventory(worker, [held('a'), held('c', { attempt: 2 })], true, 2);
      expect(ids(worker.resend)).toEqual(['b', 'c']);
      expect(fixture.repaired).toEqual([
        ['ATTEMPT_RESENT', { instanceId: 'b', attempt: 1, worker: 'w' }],
        ['ATTEMPT_RESENT', { instanceId: 'c', attempt: 1, worker: 'w' }],
      ]);
    });

    it('leaves alone attempts that were sent after the request, have ended, or are ending', async () => {
      const { worker } = await working(fixture, ['ended', 'ending']);
      fixture.directory.askAgain();
      const row = {
        seq: 9,
        id: 'new',
        nodeGroup: 'g',
        type: 'default',
        priority: 1,
        dueAt: 0,
        scheduledAt: 0,
        attempt: 1,
        fence: 1,
        worker: worker.identity,
        assignedAt: 0,
        isAhead: false,
        cancelling: false,
        retryTimes: 0,
        lostTimes: 0,
        policy,
      };
      const sent = fixture.groups.execute(row, 0);
      worker.executions.add(sent);
      sent.onWorker = true;
      const [ended, ending] = [...worker.executions] as [Execution, Execution];
      fixture.directory.ended(ended);
      ending.finishing = true;
      fixture.directory.inventory(worker, [], true, 2);
      expect(worker.resend).toEqual([]);
      expect(fixture.repaired).toEqual([]);
    });

    it('ignores the answer to an earlier request', async () => {
      const { worker } = await working(fixture, ['a']);
      fixture.directory.askAgain();
      fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
      fixture.directory.inventory(worker, [], true, 2);
      expect(worker.confirmed).toBe(false);
      fixture.directory.inventory(worker, [held('a')], true, 3);
      expect(worker.confirmed).toBe(true);
      expect(worker.resend).toEqual([]);
    });

    it('asks neither workers that do not repeat the number of the request, nor, for now, those with unwritten tasks', async () => {
      fixture.adopt();
      const deaf = fixture.connect('i1');
      fixture.directory.inventory(deaf.worker, [], true);
      const busy = fixture.connect('i2');
      fixture.directory.inventory(busy.worker, [], true, 1);
      busy.session.task({ job: Buffer.alloc(1) } as RawTask);
      await fixture.clock.advance(everyMs);
      for (let tick = 0; tick < 3; tick++) fixture.directory.askAgain();
      expect([question(deaf.frames), question(busy.frames)]).toEqual([1, 1]);
      busy.session.flush();
      fixture.directory.askAgain();
      expect([question(deaf.frames), question(busy.frames)]).toEqual([1, 2]);
    });

    it('asks a worker that never answered once more', async () => {
      fixture.adopt();
      const { frames } = fixture.connect('i1');
      await fixture.clock.advance(everyMs);
      fixture.directory.askAgain();
      expect(question(frames)).toBe(2);
      expect(fixture.repaired).toEqual([['WORKER_ASKED', { worker: 'w' }]]);
    });

    it('does not ask all workers at once', async () => {
      fixture.adopt();
      const all = Array.from({ length: 60 }, (_, i) => fixture.connect(`i${i}`));
      for (const { worker } of all) fixture.directory.inventory(worker, [], true, 1);
      await fixture.clock.advance(everyMs);
      fixture.directory.askAgain();
      expect(all.filter(({ frames }) => question(frames) === 2)).toHaveLength(2);
    });
  });

  it('declares the attempts of a dead neighbour lost when a worker names it and it is not connected', () => {
    fixture.adopt([
      { id: 'a', incarnation: 'dead' },
      { id: 'b', incarnation: 'alive' },
    ]);
    fixture.connect('alive');
    const { worker } = fixture.connect('i1', ['dead', 'alive'], 'neighbour');
    fixture.directory.inventory(worker, [], true, 1);
    expect(fixture.lost).toEqual(['a']);
  });

  it('does not accept results for another process of the same node while that is connected', () => {
    fixture.adopt([{ id: 'a', incarnation: 'i1' }]);
    const [execution] = fixture.groups.executions.values() as unknown as [Execution];
    fixture.connect('i1');
    expect(fixture.directory.speaksFor(fixture.connect('i2').worker, execution)).toBe('later');
  });

  it('accepts results for processes whose FailStore the worker holds, once they are gone', () => {
    fixture.adopt([{ id: 'a', incarnation: 'dead' }]);
    const [execution] = fixture.groups.executions.values() as unknown as [Execution];
    const dead = fixture.connect('dead');
    const { worker } = fixture.connect('i1', [], 'neighbour');
    expect(fixture.directory.speaksFor(worker, execution)).toBe('no');
    fixture.directory.recordEnded(worker, ['dead', 'never heard of']);
    expect([...worker.delivers]).toEqual(['dead']);
    expect(fixture.directory.speaksFor(worker, execution)).toBe('later');
    fixture.directory.closed(dead.worker, dead.session, false);
    expect(fixture.directory.speaksFor(worker, execution)).toBe('yes');
  });
});
