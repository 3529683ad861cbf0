import * as fc from 'fast-check';
import { deepStrictEqual as same } from 'node:assert';
import { expect, it } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import type { GroupLimits } from '../../../services/job-tracker/store/group-limits.ts';
import type { LoadedGroup } from '../../../services/job-tracker/store/queue-rows.ts';
import type { Bounded, Enroll, ScheduleRow } from '../../../services/job-tracker/store/schedule-store.ts';
import { partKey, partsTask } from '../../../services/job-tracker/store/task-key.ts';
import type { Admit, Outcome, Transition } from '../../../services/job-tracker/store/transitions.ts';
import type { KeyHold } from '../../../services/job-tracker/store/key-store.ts';
import type { InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import {
  admit,
  allPartitions,
  cancel,
  finish,
  hurry,
  limit,
  limitKey,
  OpenStore,
  otherWorker,
  promote,
  release,
  start,
  t0,
  worker,
  type StoreFixture,
} from './fixture.ts';
import { bound, type ScheduleStep, scheduleStep, scheduleTransition } from './model-schedules.ts';
import { inOneOrder, type KeyStep, keyStep, modelKeys, withKey } from './model-keys.ts';
import { type StateStep, stateStep, stateTransition } from './model-states.ts';
import { MemoryDatabase } from '../../simulation/store/memory-database.ts';
import { MemoryStore } from '../../simulation/store/memory-store.ts';
import { sized } from '../../kit/sized.ts';

/** One random step. Numbers choose among the existing instances. */
type Step =
  | {
      do: 'admit';
      task: number;
      dueIn: number;
      priority: number;
      replace: boolean;
      start: boolean;
      owes: boolean;
      clientId: boolean;
      late: boolean;
    }
  | { do: 'again'; pick: number; changed: boolean }
  | { do: 'start' | 'reassign' | 'late'; pick: number; wrong: boolean }
  | {
      do: 'finish';
      pick: number;
      wrong: boolean;
      next: 'SUCCEEDED' | 'FAILED' | 'CANCELLED' | 'LOST' | 'retry';
      dueIn: number;
    }
  | { do: 'cancel'; pick: number; byTask: boolean; as: 'FAILED' | 'DISCARDED' | undefined; bound: Bounded['bound'] }
  | { do: 'release'; pick: number }
  | ScheduleStep
  | KeyStep
  | StateStep
  | { do: 'promote'; limit: number }
  | { do: 'limit'; limits: GroupLimits };

const pick = fc.nat({ max: 1_000 });
const rarely = fc.nat({ max: 9 }).map((n) => n === 0);
const dueIn = fc.constantFrom(-10, 0, 0, 5, 40);

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      do: fc.constant('admit' as const),
      task: fc.nat({ max: 3 }),
      dueIn,
      priority: fc.constantFrom(1, 100, 100),
      replace: fc.boolean(),
      start: fc.boolean(),
      owes: fc.boolean(),
      clientId: fc.boolean(),
      late: rarely,
    }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('again' as const), pick, changed: rarely }) },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constantFrom('start' as const, 'start' as const, 'reassign' as const, 'late' as const),
      pick,
      wrong: rarely,
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant('finish' as const),
      pick,
      wrong: rarely,
      dueIn,
      next: fc.constantFrom(
        'SUCCEEDED' as const,
        'FAILED' as const,
        'CANCELLED' as const,
        'LOST' as const,
        'retry' as const,
        'retry' as const,
      ),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constant('cancel' as const),
      pick,
      byTask: fc.boolean(),
      as: fc.constantFrom(undefined, undefined, 'FAILED' as const, 'DISCARDED' as const),
      bound,
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('release' as const), pick }) },
  { weight: 9, arbitrary: scheduleStep },
  { weight: 3, arbitrary: stateStep },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('promote' as const), limit: fc.constantFrom(1, 100) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant('limit' as const),
      limits: fc.record(
        { backlog: fc.nat(), maxRunning: fc.nat(), startsPerSecond: fc.constantFrom(0.5, 1 / 3, 100) },
        { requiredKeys: [] },
      ),
    }),
  },
);

const runOf = (steps: fc.Arbitrary<Step>): fc.Arbitrary<Step[][]> =>
  fc.array(fc.array(steps, { minLength: 1, maxLength: 6 }), { minLength: 8, maxLength: 25 });

/** Keys need many promotes and starts, and few schedules. */
const stepWithKeys: fc.Arbitrary<Step> = fc.oneof(
  { weight: 3, arbitrary: step },
  { weight: 4, arbitrary: step.filter((each) => ['admit', 'start', 'finish'].includes(each.do)) },
  { weight: 2, arbitrary: fc.constant({ do: 'promote', limit: 100 } as const) },
  { weight: 1, arbitrary: keyStep },
  { weight: 2, arbitrary: stateStep },
);

/** Maximum time for shrinking a failure, so that it is reported before the test times out. */
const maxShrinkMs = 120_000;

/** Applies random transitions to two stores: the tested one, and the one in memory that the simulation uses. */
export function model(fixture: () => StoreFixture): void {
  it.each([
    ['random transitions in random batches', false],
    ['the same with keys', true],
  ])('behaves like the store in memory for %s', async (_name, hasKeys) => {
    const db = new MemoryDatabase('test', allPartitions.length, '00000000-0000-4000-8000-000000000000');
    const [tested, reference] = await Promise.all([
      OpenStore.of(fixture().connect()),
      OpenStore.of(new MemoryStore(db, { cluster: 'test', partitions: allPartitions.length })),
    ]);
    let runs = 0;
    let failedAt: number | undefined;
    const property = fc.property(runOf(hasKeys ? stepWithKeys : step), async (batches) => {
      // Interrupts the shrinking. fast-check then reports the smallest failure so far.
      if (failedAt !== undefined && systemClock.monotonic() - failedAt > maxShrinkMs)
        throw new fc.PreconditionFailure(true);
      const test = new Comparison(tested, reference, `group-${++runs}`, hasKeys);
      try {
        for (const batch of batches) await test.commit(batch);
        await test.resendAll();
      } catch (error) {
        failedAt ??= systemClock.monotonic();
        throw error;
      } finally {
        await test.endAll();
      }
    });
    await expect(
      fc.assert(property, { numRuns: sized(hasKeys ? 10 : 20, 100), ...sized({ seed: 1 }, {}) }),
    ).resolves.toBeUndefined();
  });
}

/** A job or schedule that was sent, and its first answer. */
interface Sent {
  transition: Admit | Enroll;
  first: 'accepted' | 'replaced' | 'duplicate';
  existingId: string;
}

/** One of the two stores. They have their own numbers of instances and schedules, but the same ids. */
class Side {
  readonly open: OpenStore;
  readonly #group: string;
  readonly #ids = new Map<number, string>();
  readonly #seqs = new Map<string, number>();
  /** Ids of the first submissions, by the store's numbers. */
  readonly #firstIds = new Map<number, string>();
  readonly #scheds = new Map<string, number>();

  constructor(open: OpenStore, group: string) {
    this.open = open;
    this.#group = group;
  }

  get seqs(): ReadonlyMap<string, number> {
    return this.#seqs;
  }

  async commit(transitions: readonly Transition[]): Promise<Outcome[]> {
    const outcomes = await this.open.commit(transitions);
    for (const [i, transition] of transitions.entries()) this.#note(transition, outcomes[i] as Outcome);
    return outcomes.map(inOneOrder);
  }

  /** Translates a transition of the other side to the numbers of this one. */
  translate(transition: Transition, from: Side): Transition {
    const own = { ...transition } as Transition & { seq?: number; sched?: number };
    if (own.seq !== undefined) own.seq = this.#seqs.get(from.#ids.get(own.seq) ?? '') ?? own.seq;
    if (own.sched !== undefined) own.sched = this.#scheds.get(from.#firstIds.get(own.sched) ?? '') ?? own.sched;
    return own;
  }

  /** Replaces the store's numbers by ids, and removes undefined members. */
  named(value: unknown): unknown {
    return JSON.parse(
      JSON.stringify(value, (key, member) => {
        if (key === 'seq' || key === 'existingSeq') return this.#ids.get(member as number) ?? member;
        if (key === 'sched') return this.#firstIds.get(member as number) ?? member;
        return key === 'job' || key === 'bytes' ? undefined : member;
      }),
    );
  }

  /** Reads everything that the store has of the group. */
  async view(): Promise<View> {
    const { store } = this.open;
    const nodeGroup = this.#group;
    const ofGroup = <T extends { nodeGroup: string }>(all: readonly T[]): T[] =>
      all.filter((each) => each.nodeGroup === nodeGroup);
    const all = { before: undefined, limit: 1_000 };
    const { rows: instances } = await store.status.listInstances({ nodeGroup, taskId: '', states: [], ...all });
    // Outcomes do not contain the numbers of times that did not run.
    for (const { id, seq } of instances) this.#learn(id, seq);
    const loaded = await this.open.load(0);
    const counts: LoadedGroup = ofGroup(loaded.groups)[0] ?? { nodeGroup, waiting: 0, ready: 0 };
    const { guarded, resting, left } = loaded.schedules;
    const owed = await store.readFeedback(`${nodeGroup}-clients`, allPartitions, 0, Number.MAX_SAFE_INTEGER, 1_000);
    same(await store.readExecuting(0, 0, 1_000), loaded.executing);
    same(await store.nextDue(0), loaded.nextDueAt);
    same(await store.recount(nodeGroup, 1_000), { waiting: counts.waiting, ready: counts.ready });
    return {
      // Ignores the due time of ended instances, in which stores may differ.
      instances: instances.toReversed().map((row) => (row.endedAt === 0 ? row : { ...row, dueAt: 0 })),
      ready: await store.readReady(nodeGroup, undefined, 1_000),
      // Compares only the order of the ends, since their numbers differ.
      owed: owed.map(({ seq: _seq, ...result }) => result),
      nextDueAt: loaded.nextDueAt,
      // A store need not know of the key of a blocked run.
      counts: { ...counts, keys: { held: 0, limits: {}, ...counts.keys } },
      keys: (await store.status.findKeys(nodeGroup, modelKeys, 1_000)).map((key) => ({ ...key, notDue: 0 })),
      holds: (await store.status.listKeyHolds()).filter((hold) => hold.nodeGroup === nodeGroup),
      largestKeys: await store.status.listLargestKeys(nodeGroup, 10),
      pausedKeys: await store.status.listKeys(nodeGroup, 'pause', '', 10),
      limitedKeys: await store.status.listKeys(nodeGroup, 'limits', '', 10),
      executing: loaded.executing,
      schedules: await store.status.listSchedules({ nodeGroup, state: undefined, after: undefined, limit: 1_000 }),
      due: ofGroup(await store.readSchedules(0, undefined, Number.MAX_SAFE_INTEGER, 1_000)),
      resting: ofGroup(resting).toSorted(byTask),
      // Of one task, they are in no order.
      left: ofGroup(left).toSorted((a, b) => byTask(a, b) || (a.by < b.by ? -1 : 1)),
      guarded: ofGroup(guarded).toSorted((a, b) => a.seq - b.seq),
    };
  }

  #learn(id: string, seq: number): void {
    this.#ids.set(seq, id);
    this.#seqs.set(id, seq);
  }

  /** Learns the numbers that the store gave. */
  #note(transition: Transition, outcome: Outcome): void {
    const made: [id: string, seq: number][] = [];
    if (transition.kind === 'admit' && outcome.kind === 'admit' && 'seq' in outcome)
      made.push([transition.id, outcome.seq]);
    if (transition.kind === 'fire' && outcome.kind === 'fire')
      made.push(...outcome.runs.map(({ seq }, i): [string, number] => [transition.runs[i]?.id ?? '', seq]));
    for (const [id, seq] of made) this.#learn(id, seq);
    if (transition.kind !== 'enroll' || outcome.kind !== 'enroll' || outcome.result !== 'accepted') return;
    this.#firstIds.set(outcome.sched, transition.id);
    this.#scheds.set(transition.id, outcome.sched);
  }
}

interface View {
  instances: InstanceRow[];
  schedules: ScheduleRow[];
  holds: KeyHold[];
  [what: string]: unknown;
}

const neededStates: Partial<Record<Step['do'], string>> = {
  start: 'READY',
  finish: 'EXECUTING',
  save: 'EXECUTING',
  sleep: 'EXECUTING',
};

const byTask = (a: { taskId: string }, b: { taskId: string }): number =>
  Number(a.taskId > b.taskId) - Number(a.taskId < b.taskId);

class Comparison {
  readonly #tested: Side;
  readonly #reference: Side;
  readonly #group: string;
  readonly #hasKeys: boolean;
  readonly #sent = new Map<string, Sent>();
  /** State of both stores after the last batch. */
  #view: View = { instances: [], schedules: [], holds: [] };
  #time = 0;
  #now = t0;

  constructor(tested: OpenStore, reference: OpenStore, group: string, hasKeys: boolean) {
    this.#hasKeys = hasKeys;
    this.#tested = new Side(tested, group);
    this.#reference = new Side(reference, group);
    this.#group = group;
  }

  async commit(steps: readonly Step[]): Promise<void> {
    this.#now += 10;
    const transitions = steps.flatMap((each) => {
      const transition = this.#transition(each);
      if (transition === undefined || each.do === 'again' || !this.#hasKeys) return transition ?? [];
      return withKey(
        transition,
        each.do === 'admit' ? [undefined, 'a', ...modelKeys][(this.#time + each.task) % 5] : undefined,
        steps.length === 1,
      );
    });
    if (transitions.length === 0) return;
    if (this.#hasKeys && steps.length > 1) transitions.unshift(...this.#newParts());
    const translated = transitions.map((each) => this.#reference.translate(each, this.#tested));
    const [outcomes, expected] = await Promise.all([
      this.#tested.commit(transitions),
      this.#reference.commit(translated),
    ]);
    same(this.#tested.named(outcomes), this.#reference.named(expected));
    for (const [i, transition] of transitions.entries()) this.#note(transition, outcomes[i] as Outcome);
    const [view, expectedView] = await Promise.all([this.#tested.view(), this.#reference.view()]);
    same(this.#tested.named(view), this.#reference.named(expectedView));
    this.#view = view;
  }

  /** Sends every id again, and expects its first answer. */
  async resendAll(): Promise<void> {
    const sent = [...this.#sent.values()];
    for (let from = 0; from < sent.length; from += 100) {
      const some = sent.slice(from, from + 100);
      const outcomes = await this.#tested.commit(some.map(({ transition }) => transition));
      same(
        outcomes,
        some.map(({ transition: { kind }, first, existingId }) => ({ kind, result: 'again', first, existingId })),
      );
    }
  }

  /** Ends all live instances before the next run. */
  async endAll(): Promise<void> {
    for (const { open } of [this.#tested, this.#reference]) {
      const { executing } = await open.load(0);
      await open.commit(
        Array.from({ length: 13 }, (_, task) => cancel({ taskId: `task-${task}` }, { nodeGroup: this.#group })),
      );
      const parents = this.#view.instances.flatMap(({ parent }) => parent ?? []);
      await open.commit(parents.map((id) => cancel({ taskId: partsTask(id) }, { nodeGroup: this.#group })));
      await open.commit(executing.map(({ seq, attempt }) => finish(seq, { attempt })));
    }
  }

  /** Gives a part to each keyed run in its first attempt, so that its retry keeps its place. Such a part never comes due. */
  #newParts(): Admit[] {
    const { instances } = this.#view;
    return instances
      .filter(({ state, attempts, limitKey }) => state === 'EXECUTING' && attempts === 1 && limitKey !== undefined)
      .filter(({ id }) => !instances.some(({ parent }) => parent === id))
      .map(({ id }) => admit({ nodeGroup: this.#group, taskId: partKey(id, 'part'), dueAt: t0 + 86_400_000 }));
  }

  /** Remembers the ids that the store must know. Of ignored jobs, these are only the ids that clients made. */
  #note(transition: Transition, outcome: Outcome): void {
    if (transition.kind !== 'admit' && transition.kind !== 'enroll') return;
    if (outcome.kind !== 'admit' && outcome.kind !== 'enroll') return;
    const { result } = outcome;
    if (result === 'accepted' || result === 'replaced' || (result === 'duplicate' && transition.clientId))
      this.#sent.set(transition.id, {
        transition,
        first: result,
        existingId: 'existingId' in outcome ? outcome.existingId : '',
      });
  }

  #transition(each: Step): Transition | undefined {
    if (each.do === 'admit') return this.#admit(each);
    if (each.do === 'promote') return promote(this.#now, { limit: each.limit });
    if (each.do === 'limit') return limit(each.limits, { nodeGroup: this.#group });
    if (each.do === 'limitKey') return limitKey(each.key, each.limits, { nodeGroup: this.#group });
    if (each.do === 'freeKey' || each.do === 'cancelParts') {
      const hold = this.#view.holds[each.pick % this.#view.holds.length];
      if (hold === undefined) return undefined;
      if (each.do === 'cancelParts') return cancel({ taskId: partsTask(hold.id) }, { nodeGroup: this.#group });
      return { kind: 'freeKey', partition: 0, ...hold, ifOutlivesParts: each.ifOutlivesParts };
    }
    if (each.do === 'enroll' || each.do === 'fire' || each.do === 'alter' || each.do === 'endRuns')
      return this.#schedule(each);
    // Chooses a live instance every other time, since most end soon.
    const runs = this.#view.instances.filter(({ parent }) => parent === undefined);
    const known = runs.filter(({ endedAt }) => each.pick % 2 === 0 || endedAt === 0);
    // Keys hold most runs, so a start or an end would rarely find one that it applies to.
    const fitting = known.filter(({ state }) => this.#hasKeys && state === neededStates[each.do]);
    const among = fitting.length > 0 ? fitting : known;
    const chosen = among[Math.floor(each.pick / 2) % Math.max(among.length, 1)];
    if (chosen === undefined) return undefined;
    const { id, seq, taskId, attempts: attempt } = chosen;
    const at = this.#now;
    const wrong = 'wrong' in each && each.wrong ? 1 : 0;
    switch (each.do) {
      case 'again':
        return this.#again(each);
      case 'start':
        return start(seq, { attempt: attempt + 1 + wrong, at });
      case 'reassign':
        return { kind: 'reassign', partition: 0, seq, attempt: attempt + wrong, worker: otherWorker, at };
      case 'late':
        return {
          kind: 'late',
          partition: 0,
          nodeGroup: this.#group,
          id,
          attempt: attempt + wrong,
          outcome: 'SUCCESS',
          message: 'late',
        };
      case 'finish': {
        const next =
          each.next === 'retry' ? { dueAt: at + each.dueIn, retryTimes: 1, lostTimes: 2 } : { state: each.next };
        const end = {
          outcome: each.next === 'LOST' ? 'LOST' : 'LATER',
          message: '',
          truncated: false,
          startedAt: 0,
        } as const;
        return finish(seq, { attempt: attempt + wrong, end, next, at });
      }
      case 'save':
      case 'signal':
      case 'sleep':
      case 'handOver':
        return stateTransition(each, chosen, at);
      case 'hurry':
        return hurry(id, { nodeGroup: this.#group, at });
      case 'release':
        return release(seq, { nodeGroup: this.#group, at });
      case 'cancel':
        return cancel(each.byTask ? { taskId } : { id }, {
          nodeGroup: this.#group,
          at,
          as: each.as === undefined || each.byTask ? undefined : { state: each.as, message: 'as told' },
          bound: each.byTask ? each.bound : undefined,
        });
    }
  }

  #schedule(each: ScheduleStep): Transition {
    return scheduleTransition(each, {
      nodeGroup: this.#group,
      now: this.#now,
      live: (taskId) => this.#view.schedules.find((row) => row.taskId === taskId),
      takenId: [...this.#tested.seqs.keys()].at(-1),
      time: () => ++this.#time,
    });
  }

  #admit(each: Extract<Step, { do: 'admit' }>): Transition {
    return admit({
      // A late job from a FailStore has an id from before all others.
      ...(each.late ? { id: `00000000-0000-7${newId().slice(15)}`, fromFailStore: true } : {}),
      nodeGroup: this.#group,
      taskId: `task-${each.task + (this.#hasKeys ? 3 * (this.#time++ % 4) : 0)}`,
      priority: each.priority,
      dueAt: this.#now + each.dueIn,
      createdAt: this.#now,
      replaceOnExist: each.replace,
      needFeedback: each.owes,
      submitNodeGroup: each.owes ? `${this.#group}-clients` : '',
      clientId: each.clientId,
      start: each.start ? { worker, fence: 1 } : undefined,
    });
  }

  #again({ pick: chosen, changed }: { pick: number; changed: boolean }): Transition | undefined {
    const sent = [...this.#sent.values()];
    const before = sent[chosen % Math.max(sent.length, 1)]?.transition;
    if (before === undefined) return undefined;
    return changed ? { ...before, job: encodeJob({ task_id: newId() }) } : before;
  }
}
