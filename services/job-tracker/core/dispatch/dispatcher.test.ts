import { describe, expect, it, vi } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { followCommits } from '../../../../test/kit/follow-commits.ts';
import { settle, VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { CommitPipeline } from '../queue/commit-pipeline.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import { type Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { GroupLimits } from '../../store/group-limits.ts';
import { ruleOf } from '../../store/placement-rule.ts';
import type { ReadyChoice, ReadyRow } from '../../store/queue-rows.ts';
import type { CommitBatch, QueueStore } from '../../store/queue-store.ts';
import type { Outcome } from '../../store/transitions.ts';
import { Dispatcher } from './dispatcher.ts';
import { GroupWorkers } from './group-workers.ts';
import type { Reservation } from './reservation.ts';
import type { Worker } from './worker.ts';
import type { WorkerSession } from './worker-session.ts';
import type { WorkerDirectory } from './worker-directory.ts';

const policy = { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false };
const row = (seq: number): ReadyRow => ({
  seq,
  id: `i${seq}`,
  type: 'default',
  priority: 100,
  dueAt: 0,
  scheduledAt: 0,
  attempts: 0,
  retryTimes: 0,
  lostTimes: 0,
  policy,
  job: Buffer.alloc(0),
});

const noParts = { check: () => undefined, hasParts: () => false, findParts: () => undefined };
const plainJobs = {
  runParts: noParts,
  stateForTask: () => undefined,
  succeed: () => undefined,
  heldUntil: () => undefined,
  postpone: () => undefined,
  onSlotsLeft: () => undefined,
};
const job = { id: 'new', type: 'default', policy };

/** A dispatcher with one worker that always has free slots, on a store that accepts everything. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly groups = new OwnedGroups(1_000, undefined, this.clock);
  readonly started: number[] = [];
  readonly refused = new Set<number>();
  readonly sent: string[] = [];
  /** Ready rows in the store, from which memory is filled. */
  readonly stored: ReadyRow[] = [];
  looks = 0;
  readonly dispatcher: Dispatcher;
  readonly follow: FollowCommits;

  constructor(limits: GroupLimits) {
    const store = {
      commit: (batch: CommitBatch) =>
        Promise.resolve(batch.transitions.map((each) => this.#start('seq' in each ? each.seq : 0))),
      readReady: this.#readReady,
    } as unknown as QueueStore;
    const nothing = (): void => undefined;
    const pipeline = new CommitPipeline(
      store,
      {
        epochOf: () => 1,
        notOwning: () => new LtsError('NOT_OWNER', ''),
        onUnknown: nothing,
        onFenced: nothing,
        onRolledBack: nothing,
        onCommitted: nothing,
      },
      this.clock,
    );
    const session = {
      closed: false,
      credits: 1_000,
      reserve: nothing,
      unreserve: nothing,
      task: ({ instance_id }: { instance_id: string }) => this.sent.push(instance_id),
    };
    const worker = {
      identity: { nodeId: 'w', incarnation: 'i' },
      types: new Set(),
      declared: new Map(),
      runsEveryType: true,
      offer: new Map(),
      session,
      confirmed: true,
      credits: 1_000,
      executions: new Set(),
      hasStray: () => false,
      hasRoomAhead: () => false,
      resend: [],
    } as unknown as Worker;
    const workers = new GroupWorkers();
    workers.add(worker);
    const directory = {
      ofGroup: () => (this.looks++, workers),
      touched: nothing,
      notSent: nothing,
    } as unknown as WorkerDirectory;
    this.follow = followCommits(this.groups, {
      ready: (group, each) => this.dispatcher.putInReadySet(group, each),
      dispatch: (group) => this.dispatcher.dispatch(group),
      sendTask: (...all) => this.dispatcher.sendTask(...all),
    });
    this.dispatcher = new Dispatcher({
      ...plainJobs,
      groups: this.groups,
      directory,
      pipeline,
      follow: this.follow,
      store,
      clock: this.clock,
    });
    this.groups.adopt(
      { partition: 0, epoch: 1 },
      {
        groups: [{ nodeGroup: 'g', waiting: 0, ready: 0, limits }],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [] },
      },
    );
  }

  readonly #readReady = (_group: string, after: { seq: number } | undefined, limit: number): Promise<ReadyRow[]> =>
    Promise.resolve(
      this.stored.filter(({ seq }) => seq > (after?.seq ?? 0) && !this.started.includes(seq)).slice(0, limit),
    );

  #start(seq: number): Outcome {
    const started = !this.refused.has(seq);
    if (started) this.started.push(seq);
    return { kind: 'start', started };
  }

  get group(): ReturnType<OwnedGroups['group']> {
    return this.groups.group('g', 0);
  }

  async ready(count: number): Promise<void> {
    for (let seq = 1; seq <= count; seq++) this.group.ready.insert(row(seq));
    this.group.readyCount = count;
    this.dispatcher.dispatch(this.group);
    await settle();
  }
}

it('a group whose workers offer no resources starts its jobs without a walk for claims', async () => {
  const fixture = new Fixture({});
  const placed = { ...policy, placement: ruleOf('{"tags":["absent"]}') };
  fixture.group.ready.insert({ ...row(0), policy: placed });
  const walk = vi.spyOn(fixture.group.ready, 'firstRows');
  await fixture.ready(3);
  expect(fixture.started).toEqual([1, 2, 3]);
  expect(walk).not.toHaveBeenCalled();
});

describe('Dispatcher with limits', () => {
  it('starts at most max_running attempts at once, and the next one when one has ended', async () => {
    const fixture = new Fixture({ maxRunning: 3 });
    await fixture.ready(10);
    expect(fixture.started).toEqual([1, 2, 3]);
    fixture.group.executing--;
    fixture.dispatcher.dispatch(fixture.group);
    await settle();
    expect(fixture.started).toEqual([1, 2, 3, 4]);
  });

  it('starts another job in place of one that was not ready any more', async () => {
    const fixture = new Fixture({ maxRunning: 2 });
    fixture.refused.add(1);
    await fixture.ready(5);
    expect(fixture.started).toEqual([2, 3]);
  });

  it('starts jobs at the rate of the group, and sleeps until the next start', async () => {
    const fixture = new Fixture({ startsPerSecond: 2 });
    await fixture.ready(10);
    expect(fixture.started).toEqual([]);
    await fixture.clock.advance(10_000);
    expect(fixture.started).toHaveLength(10);
    expect(fixture.looks).toBeLessThan(40);
  });

  it('keeps the starts saved for its rate when another limit is set', async () => {
    const fixture = new Fixture({ startsPerSecond: 2 });
    await fixture.ready(10);
    for (let change = 0; change < 20; change++) {
      await fixture.clock.advance(250);
      fixture.groups.limit(fixture.group, { startsPerSecond: 2, backlog: 100 + change });
      fixture.dispatcher.dispatch(fixture.group);
      await settle();
    }
    expect(fixture.started.length).toBeGreaterThanOrEqual(8);
  });

  it('starts jobs at once when the limit is lifted while it sleeps', async () => {
    const fixture = new Fixture({ startsPerSecond: 0.001 });
    await fixture.ready(3);
    await fixture.clock.advance(5_000);
    expect(fixture.started).toEqual([]);
    fixture.groups.limit(fixture.group, { startsPerSecond: 100 });
    fixture.dispatcher.dispatch(fixture.group);
    await fixture.clock.advance(100);
    expect(fixture.started).toHaveLength(3);
  });

  it('reserves no slot for a new job beyond a limit', async () => {
    const fixture = new Fixture({ maxRunning: 2 });
    expect(fixture.dispatcher.reserve(fixture.group, job, 1)).toBeDefined();
    expect(fixture.dispatcher.reserve(fixture.group, job, 1)).toBeDefined();
    expect(fixture.dispatcher.reserve(fixture.group, job, 1)).toBeUndefined();
    fixture.group.gate.end(false);
    expect(fixture.dispatcher.reserve(fixture.group, job, 1)).toBeDefined();
    expect(new Fixture({ startsPerSecond: 5 }).dispatcher.reserve(fixture.group, job, 1)).toBeUndefined();
  });

  it.each([7, 35, 60])('keeps starting a type at its rate, if the clock moves %i ms at each read', async (stepMs) => {
    const fixture = new Fixture({ types: [[job.type, { startsPerSecond: 10 }]] });
    const { clock } = fixture;
    const monotonic = clock.monotonic.bind(clock);
    let reads = 0;
    clock.monotonic = () => monotonic() + stepMs * reads++;
    await fixture.ready(50);
    await clock.advance(10_000);
    expect(fixture.started).toHaveLength(50);
  });

  it('keeps few rows of a limited group in memory', async () => {
    const fixture = new Fixture({ maxRunning: 1 });
    await fixture.ready(500);
    expect(fixture.group.ready.size).toBeLessThanOrEqual(64);
    expect(fixture.group.ready.whole).toBe(false);
  });
});

describe('Dispatcher', () => {
  it('reserves a slot for a new job only if the jobs before it leave one free', () => {
    const [fixture, limited] = [new Fixture({}), new Fixture({ maxRunning: 2_000 })];
    const reserve = ({ dispatcher, group }: Fixture, admitting: number): Reservation | undefined => {
      group.admitting = admitting;
      return dispatcher.reserve(group, job, 1);
    };
    expect(reserve(fixture, 999)).toBeDefined();
    expect(reserve(fixture, 1_000)).toBeUndefined();
    expect(reserve(limited, 0)).toBeDefined();
    expect(reserve(limited, 1)).toBeUndefined();
    // The runs of a task are being ended, so no other run of it may start.
    fixture.groups.halt('g', 't');
    expect(reserve(fixture, 0)).toBeUndefined();
    fixture.groups.resume('g', 't');
    expect(reserve(fixture, 0)).toBeDefined();
  });

  it('sends nothing whose attempt is not stored', async () => {
    const fixture = new Fixture({});
    for (const seq of [1, 2]) fixture.group.ready.insert(row(seq));
    fixture.group.readyCount = 2;
    fixture.refused.add(2);
    fixture.dispatcher.dispatch(fixture.group);
    expect(fixture.sent).toEqual([]);
    await settle();
    expect(fixture.sent).toEqual(['i1']);
  });
});

describe('Dispatcher of workers that run some types only', () => {
  it('finds jobs for a free worker behind thousands whose workers are busy', async () => {
    const groups = new OwnedGroups(1_000);
    groups.adopt(
      { partition: 0, epoch: 1 },
      {
        groups: [{ nodeGroup: 'g', waiting: 0, ready: 5_001 }],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [] },
      },
    );
    const group = groups.group('g', 0);
    const stored = Array.from({ length: 5_001 }, (_, i) => ({ ...row(i + 1), type: i === 5_000 ? 'mail' : 'slow' }));
    const started: number[] = [];
    const store = {
      commit: ({ transitions }: CommitBatch) =>
        Promise.resolve(
          transitions.map((each) => (started.push('seq' in each ? each.seq : 0), { kind: 'start', started: true })),
        ),
      readReady: (_: string, after: { seq: number } | undefined, limit: number, only?: ReadyChoice) =>
        Promise.resolve(
          stored
            .filter(({ seq, type }) => seq > (after?.seq ?? 0) && (only?.demands.includes(type) ?? true))
            .slice(0, limit),
        ),
      seekReady: (_: string, after: { seq: number }, types: string[]) =>
        Promise.resolve(stored.find(({ seq, type }) => seq > after.seq && types.includes(type))),
      readDemands: (_: string, after: { seq: number }, rows: number) => {
        const scanned = stored.filter(({ seq }) => seq > after.seq).slice(0, rows);
        const demands = [...new Set(scanned.map(({ type }) => type))];
        return Promise.resolve({ demands, last: scanned.at(-1), more: scanned.length === rows });
      },
    } as unknown as QueueStore;
    const nothing = (): void => undefined;
    const clock = new VirtualClock();
    const pipeline = new CommitPipeline(
      store,
      {
        epochOf: () => 1,
        notOwning: () => new LtsError('NOT_OWNER', ''),
        onUnknown: nothing,
        onFenced: nothing,
        onRolledBack: nothing,
        onCommitted: nothing,
      },
      clock,
    );
    const workers = new GroupWorkers();
    const worker = (types: string[], credits: number): Worker => {
      const session = { closed: false, credits, reserve: nothing, unreserve: nothing, task: nothing };
      return {
        identity: { nodeId: 'w', incarnation: types.join() },
        types: new Set(types),
        declared: new Map(),
        runsEveryType: types.length === 0,
        offer: new Map(),
        session,
        confirmed: true,
        available: true,
        credits,
        hasRoomAhead: () => false,
        executions: new Set(),
        resend: [],
        runs: (type: string) => types.length === 0 || types.includes(type),
      } as unknown as Worker;
    };
    workers.add(worker([], 0));
    workers.add(worker(['mail'], 1));
    const dispatcher = new Dispatcher({
      ...plainJobs,
      groups,
      directory: { ofGroup: () => workers, touched: nothing, notSent: nothing } as unknown as WorkerDirectory,
      pipeline,
      follow: followCommits(groups),
      store,
      clock,
    });
    dispatcher.dispatch(group);
    for (let i = 0; i < 50 && started.length === 0; i++) {
      await settle();
      await clock.advance(10);
    }
    expect(started).toEqual([5_001]);
  });
});

describe('Dispatcher of a group with a halted task', () => {
  const of = (taskId: string, seq: number): ReadyRow => ({ ...row(seq), taskId });

  it('starts other tasks during the halt, and the halted one afterwards', async () => {
    const fixture = new Fixture({});
    fixture.stored.push(of('halted', 1), of('other', 2), of('halted', 3));
    fixture.group.readyCount = 3;
    fixture.groups.halt('g', 'halted');
    fixture.dispatcher.dispatch(fixture.group);
    await settle();
    expect(fixture.started).toEqual([2]);
    for (const each of [of('other', 4), of('halted', 5)]) {
      fixture.stored.push(each);
      fixture.follow.released(fixture.group, { ...row(each.seq), nodeGroup: 'g' });
    }
    await settle();
    expect(fixture.started).toEqual([2, 4]);
    fixture.groups.resume('g', 'halted');
    fixture.dispatcher.dispatch(fixture.group);
    await settle();
    expect(fixture.started).toEqual([2, 4, 1, 3, 5]);
  });

  it('keeps one row when a read and a release both bring it', async () => {
    const fixture = new Fixture({ maxRunning: 1 });
    fixture.group.executing = 1;
    fixture.groups.halt('g', 'halted');
    fixture.stored.push(of('other', 1));
    fixture.dispatcher.dispatch(fixture.group);
    fixture.follow.released(fixture.group, { ...row(1), nodeGroup: 'g' });
    await settle();
    expect(fixture.group.ready.size).toBe(1);
  });
});

describe('Dispatcher whose partition is taken again', () => {
  it('drops the outcome of a start whose attempt the new load has found', async () => {
    const fixture = new Fixture({});
    fixture.group.ready.insert(row(1));
    fixture.group.readyCount = 1;
    fixture.dispatcher.dispatch(fixture.group);
    fixture.groups.adopt(
      { partition: 0, epoch: 2 },
      {
        groups: [{ nodeGroup: 'g', waiting: 0, ready: 0 }],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [] },
      },
    );
    await settle();
    expect([fixture.started, fixture.sent, fixture.group.executing, fixture.groups.executions.size]).toEqual([
      [1],
      [],
      0,
      0,
    ]);
  });

  it('starts no row that memory held before', async () => {
    const fixture = new Fixture({});
    const { group } = fixture;
    fixture.groups.adopt(
      { partition: 0, epoch: 2 },
      {
        groups: [{ nodeGroup: 'g', waiting: 0, ready: 0 }],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [] },
      },
    );
    group.ready.insert(row(1));
    fixture.dispatcher.dispatch(group);
    await settle();
    expect(fixture.started).toEqual([]);
  });
});

describe('Dispatcher that sends again', () => {
  const job = Buffer.from('job');

  /** A worker that has lost an attempt, and a store that answers on request. */
  function fixture(attempt = 1) {
    const clock = new VirtualClock();
    const groups = new OwnedGroups(1_000);
    const answers: (() => void)[] = [];
    const store = {
      commit: ({ transitions }: CommitBatch) =>
        new Promise<Outcome[]>((resolve) =>
          answers.push(() => resolve(transitions.map(() => ({ kind: 'reassign', applied: true, job })))),
        ),
    } as unknown as QueueStore;
    const nothing = (): void => undefined;
    const pipeline = new CommitPipeline(
      store,
      {
        epochOf: () => 1,
        notOwning: () => new LtsError('NOT_OWNER', ''),
        onUnknown: nothing,
        onFenced: nothing,
        onRolledBack: nothing,
        onCommitted: nothing,
      },
      clock,
    );
    const sent: string[] = [];
    const unsent: string[] = [];
    const session = (name: string): WorkerSession =>
      ({
        closed: false,
        credits: 10,
        reserve: nothing,
        unreserve: nothing,
        task: ({ instance_id }: { instance_id: string }) => sent.push(`${instance_id} by ${name}`),
      }) as unknown as WorkerSession;
    const execution = {
      id: 'i1',
      seq: 1,
      nodeGroup: 'g',
      partition: 0,
      attempt,
      retryTimes: 0,
      lostTimes: 0,
      finishing: false,
      resending: false,
      policy: {},
      type: 'default',
    } as unknown as Execution;
    const worker = {
      identity: { nodeId: 'w', incarnation: 'i' },
      types: new Set(),
      declared: new Map(),
      offer: new Map(),
      session: session('first'),
      confirmed: true,
      ownCredits: 10,
      executions: new Set([execution]),
      resend: [],
    } as unknown as Worker;
    const workers = new GroupWorkers();
    workers.add(worker);
    workers.sendAgain(worker, execution);
    const directory = {
      ofGroup: () => workers,
      touched: nothing,
      flush: nothing,
      notSent: () => (unsent.push(execution.id), workers.sendAgain(worker, execution)),
    } as unknown as WorkerDirectory;
    const searches: ((isKnown: boolean) => void)[] = [];
    const parts = { ...noParts, findParts: () => new Promise<boolean>((resolve) => searches.push(resolve)) };
    const dispatcher = new Dispatcher({
      ...plainJobs,
      groups,
      directory,
      pipeline,
      follow: followCommits(groups),
      store,
      clock,
      runParts: parts,
    });
    groups.adopt(
      { partition: 0, epoch: 1 },
      {
        groups: [{ nodeGroup: 'g', waiting: 0, ready: 0 }],
        executing: [],
        nextDueAt: undefined,
        schedules: { guarded: [], resting: [], left: [] },
      },
    );
    groups.executions.set(execution.id, execution);
    const dispatch = (): void => dispatcher.dispatch(groups.group('g', 0));
    const answer = async (): Promise<void> => {
      answers.shift()?.();
      await settle();
    };
    return { workers, worker, execution, sent, unsent, session, dispatch, answer, searches };
  }

  it('sends an attempt once, although the worker reconnects and reports it missing again during the commit', async () => {
    const { workers, worker, execution, sent, session, dispatch, answer } = fixture();
    dispatch();
    await settle();
    worker.session = session('second');
    workers.sendAgain(worker, execution);
    dispatch();
    await answer();
    dispatch();
    await answer();
    await answer();
    expect(sent).toEqual(['i1 by second']);
  });

  it('sends no attempt that is cancelled during the commit', async () => {
    const { execution, sent, dispatch, answer, unsent } = fixture();
    dispatch();
    await settle();
    execution.cancelling = true;
    await answer();
    expect([sent, unsent]).toEqual([[], ['i1']]);
  });

  it.each([
    ['sends it', true, false, [['i1 by first'], []]],
    ['puts it back if the store fails', false, false, [[], ['i1']]],
    ['does not send it if it is cancelled meanwhile', true, true, [[], ['i1']]],
  ])('searches for the parts of a later attempt, and then %s', async (_, isKnown, cancelling, expected) => {
    const { execution, sent, dispatch, answer, unsent, searches } = fixture(2);
    dispatch();
    await settle();
    await answer();
    expect(sent).toEqual([]);
    execution.cancelling = cancelling;
    searches[0]?.(isKnown);
    await settle();
    expect([sent, unsent]).toEqual(expected);
  });
});
