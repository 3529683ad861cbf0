import { beforeEach, expect, it } from 'vitest';
import { allKeys } from '../../../services/job-tracker/store/key-store.ts';
import { partIdOf } from '../../../shared/workflow/part-id.ts';
import type { InstanceRow, PartOutline } from '../../../services/job-tracker/store/status-store.ts';
import { partKey } from '../../../services/job-tracker/store/task-key.ts';
import type { Admit, FinishOutcome, Transition } from '../../../services/job-tracker/store/transitions.ts';
import { asPartOf, encodeJob, type PartOrigin } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { maxSignals, maxStateBytes } from '../../../shared/job/run-state.ts';
import { journalPrefix } from '../../../shared/workflow/journal.ts';
import {
  admit,
  alter,
  cancel,
  defaultPolicy,
  finish,
  fire,
  fireRun,
  handOver,
  hurry,
  limitKey,
  OpenStore,
  otherWorker,
  promote,
  retry,
  save,
  signal,
  sleep,
  start,
  type StoreFixture,
  t0,
  worker,
} from './fixture.ts';

const later = t0 + 60_000;

/** Checkpoints, signals and sleep. */
export function runStates(fixture: () => StoreFixture): void {
  let open: OpenStore;
  let id: string;
  beforeEach(async () => {
    open = await OpenStore.of(fixture().connect());
    id = newId();
  });

  const row = (of = id): Promise<InstanceRow | undefined> => open.store.status.findInstance({ id: of });
  const results = async (...transitions: Transition[]): Promise<unknown[]> =>
    (await open.commit(transitions)).map((outcome) => ('result' in outcome ? outcome.result : outcome.kind));

  it('replaces the checkpoint of a hurried sleeper, unless that has changed meanwhile', async () => {
    const running = await open.running({ id });
    await open.commit([save(id, 1, '睡 "a"'), sleep(running, later)]);
    await open.commit([hurry(id, { checkpoint: { from: 'older', to: 'wrong' } })]);
    expect(await row()).toMatchObject({ state: 'WAITING', runState: { checkpoint: '睡 "a"' } });
    await open.commit([hurry(id, { checkpoint: { from: '睡 "a"', to: '醒 "b"' } })]);
    expect(await row()).toMatchObject({ state: 'READY', runState: { checkpoint: '醒 "b"' } });
  });

  it('outlines the parts of a run, with their adders and the checkpoints that a success has erased', async () => {
    const runId = newId(t0);
    const idOf = (name: string): string => partIdOf(runId, name);
    const part = (name: string, origin: Partial<PartOrigin> = {}, failOnLoss = false): Partial<Admit> => ({
      id: idOf(name),
      taskId: partKey(runId, name),
      type: 'city',
      policy: { ...defaultPolicy, failOnLoss, parent: runId },
      job: asPartOf(encodeJob({ task_id: name, payload: Buffer.from(`\0\xff${idOf('4')}`, 'latin1') }), {
        runId,
        repeats: '',
        ...origin,
      }),
    });
    const saving = await open.running(part('1'));
    const failing = await open.running(part('2', { addedBy: idOf('1'), repeats: newId(t0), knownResult: '日本語' }));
    const plain = await open.running(part('3', { addedBy: idOf('2') }, true));
    await open.admitted(part('4'));
    await open.commit([save(idOf('1'), 1, 'x'), save(idOf('2'), 1, 'y'), save(idOf('3'), 1, '')]);
    await open.commit([finish(saving), finish(failing, { next: { state: 'FAILED' } }), finish(plain)]);
    const outline = (name: string, more: Partial<PartOutline>): Partial<PartOutline> => ({
      id: idOf(name),
      taskId: name,
      parent: runId,
      type: 'city',
      isAtMostOnce: false,
      hadCheckpoint: false,
      ...more,
    });
    const expected = [
      outline('4', {}),
      outline('3', { finalState: 'SUCCEEDED', addedBy: idOf('2'), isAtMostOnce: true }),
      outline('2', { finalState: 'FAILED', addedBy: idOf('1'), hadCheckpoint: true }),
      outline('1', { finalState: 'SUCCEEDED', hadCheckpoint: true }),
    ];
    for (const each of expected) each.seq = (await row(each.id ?? ''))?.seq ?? 0;
    const { status } = open.store;
    expect(await status.listPartOutlines(runId)).toEqual(expected);
    expect(await status.listPartOutlines(runId, idOf('3'))).toEqual(expected.slice(2));
    expect(await status.listPartOutlines(runId, idOf('1'))).toEqual([]);
    expect(await status.countParts(runId)).toEqual({ stored: 4, ended: 3, succeeded: 2 });
    expect(await status.countParts(idOf('1'))).toEqual({ stored: 0, ended: 0, succeeded: 0 });
    expect((await row(idOf('1')))?.runState).toBeUndefined();
  });

  it('gives the newest checkpoint to the next attempt, and takes none from an earlier one', async () => {
    const seq = await open.running({ id });
    const text = `"\\{,}' NULL 日本語 🙂\n`;
    const saved = await open.commit([
      save(id, 2, text),
      save(id, 1, 'overtaken'),
      save(id, 3, 'x', { nodeGroup: 'b' }),
    ]);
    expect(saved).toMatchObject([{ isCurrent: true }, { isCurrent: true }, { isCurrent: false }]);
    expect(await open.commit([retry(seq, t0), save(id, 9, 'between')])).toMatchObject([{}, { isCurrent: false }]);
    const runState = { checkpoint: text, signals: {} };
    expect(await open.one(start(seq, { attempt: 2, fence: 2 }))).toMatchObject({ runState });
    const reassign = { kind: 'reassign', partition: 0, seq, attempt: 2, worker: otherWorker, at: t0 } as const;
    expect(await open.commit([save(id, 9, 'stale'), reassign])).toMatchObject([{ isCurrent: false }, { runState }]);
    await open.one(save(id, 1, 'second', { fence: 2 }));
    expect((await row())?.runState?.checkpoint).toBe('second');
  });

  it.each([
    [`${journalPrefix}1}`, 0, true],
    ['{"page":1}', 2, false],
  ])('after a save of %s counts %i losses, and keeps it with the success: %s', async (text, lostTimes, isKept) => {
    const seq = await open.running({ id });
    await open.one({ ...retry(seq, t0), next: { dueAt: t0, retryTimes: 0, lostTimes: 2 } });
    await open.commit([start(seq, { attempt: 2, fence: 2 }), save(id, 1, text, { fence: 2 })]);
    expect(await open.store.readExecuting(0, 0, 1)).toMatchObject([{ lostTimes }]);
    await open.one(finish(seq, { attempt: 2 }));
    expect((await row())?.runState?.checkpoint).toBe(isKept ? text : undefined);
  });

  it('gives the state to each of many attempts that start together', async () => {
    const jobs = Array.from({ length: 10 }, (_, i) => admit({ taskId: `t${i}` }));
    await open.commit([...jobs, ...jobs.slice(5).map((job) => signal(job.id, 'n', job.taskId))]);
    const ready = await open.store.readReady('group', undefined, 10);
    const started = await open.commit(ready.map(({ seq }) => start(seq, { wantJob: true })));
    expect(started.map((each) => each.kind === 'start' && [each.runState?.signals.n, each.job])).toEqual(
      jobs.map(({ taskId, job }, i) => [i < 5 ? undefined : taskId, job]),
    );
  });

  it('begins a job and a run of a schedule with a state, which a repeated admit does not set back', async () => {
    const runState = { checkpoint: '"\\u0000 日本語"', signals: { paid: '7' } };
    const seq = await open.admitted({ id, taskId: 'job', runState });
    const [made = -1] = await open.made(await open.enrolled(), [fireRun(t0, { runState })]);
    expect(await open.commit([start(seq), start(made)])).toMatchObject([{ runState }, { runState }]);
    await open.commit([save(id, 1, 'further'), admit({ id, taskId: 'job', runState })]);
    expect((await row())?.runState?.checkpoint).toBe('further');
  });

  it.each<[string, string, (seq: number) => Transition[]]>([
    ['a success', '', (seq) => [finish(seq)]],
    ['a failure', 'kept', (seq) => [finish(seq, { next: { state: 'FAILED' } })]],
    ['a loss', 'kept', (seq) => [finish(seq, { next: { state: 'LOST' } })]],
    ['a cancel', 'kept', (seq) => [sleep(seq, later), cancel({ id })]],
    ['a replacement', 'kept', (seq) => [sleep(seq, later), admit({ replaceOnExist: true })]],
  ])('leaves the state with a run that ends by %s', async (_, checkpoint, end) => {
    const seq = await open.running({ id });
    await open.commit([save(id, 1, 'kept'), signal(id, 'a', ''), ...end(seq), admit()]);
    expect((await row())?.runState).toEqual({ checkpoint, signals: { a: '' } });
    expect(await results(signal(id, 'b', ''))).toEqual(['refused']);
    const [next] = await open.store.readReady('group', undefined, 1);
    expect(await open.one(start(next?.seq ?? -1))).toEqual({ kind: 'start', started: true });
  });

  it('wakes a sleeper by a signal, but not a run that waits for its time or its retry', async () => {
    const [retrying, delayed] = [newId(), newId()];
    const seqs = [await open.running({ id }), await open.running({ id: retrying, taskId: 'retrying' })] as const;
    await open.commit([
      sleep(seqs[0], later),
      retry(seqs[1], later),
      admit({ id: delayed, taskId: 'd', dueAt: later }),
    ]);
    expect(await row()).toMatchObject({ state: 'WAITING', isAsleep: true, dueAt: later });
    const signals = [id, retrying, delayed].map((each) => signal(each, 'paid', '7'));
    expect(await results(...signals)).toEqual(['woke', 'stored', 'stored']);
    expect(await open.store.nextDue(0)).toBe(t0 + 5);
    expect(await open.one(promote(t0 + 5))).toMatchObject({ ready: [{ id, attempts: 1 }], nextDueAt: later });
  });

  it('ends a sleep at once if a signal came after the start of its attempt, even before a reassign', async () => {
    const seq = await open.running({ id });
    await open.commit([signal(id, 'a', '1'), { kind: 'reassign', partition: 0, seq, attempt: 1, worker, at: t0 }]);
    expect(await open.one(sleep(seq, later))).toMatchObject({ ready: { id } });
    expect(await open.one(start(seq, { attempt: 2 }))).toMatchObject({ runState: { signals: { a: '1' } } });
    expect(await results(signal(id, 'a', '1'))).toEqual(['known']);
    expect(await open.one(sleep(seq, later, { attempt: 2 }))).toMatchObject({ waitingUntil: later });
    await open.one(cancel({ id }));
    expect((await row())?.message).toBe('cancelled while it slept');
  });

  it('lists signals as unseen until they are seen, also after the end', async () => {
    const seq = await open.running({ id });
    const see = (names: string[], nodeGroup = 'group'): Transition => ({
      kind: 'see',
      partition: 0,
      nodeGroup,
      id,
      names,
    });
    await open.commit([
      ...['c', '1', 'a'].map((name) => signal(id, name, '')),
      see(['1']),
      finish(seq),
      see(['a'], 'b'),
    ]);
    expect((await row())?.unseenSignals).toEqual(['c', 'a']);
    await open.one(see(['a', 'c']));
    expect(await row()).not.toHaveProperty('unseenSignals');
  });

  it('keeps the first arrival time of each signal', async () => {
    await open.running({ id });
    await open.commit(['a.1', 'b', 'a.1'].map((name, index) => signal(id, name, '', { at: t0 + index })));
    expect((await row())?.signalTimes).toEqual({ 'a.1': t0, b: t0 + 1 });
  });

  it('keeps the first value of a name, and refuses signals beyond the limits', async () => {
    const other = newId();
    await open.commit([admit({ id }), admit({ id: other, taskId: 'other' })]);
    const many = Array.from({ length: maxSignals + 1 }, (_, i) => signal(id, `s${i}`, `${i}`));
    expect((await results(...many)).slice(-2)).toEqual(['stored', 'full']);
    expect(await open.one(signal(id, 's3', 'new'))).toEqual({ kind: 'signal', result: 'known', value: '3' });
    const half = 'é'.repeat(maxStateBytes / 4);
    const large = [signal(other, 'constructor', half), signal(other, 'b', `${half}x`), signal(other, 'b', half)];
    expect(await results(...large)).toEqual(['stored', 'full', 'stored']);
  });

  it('takes the signal of a wait only before its deadline, and none for a blocked run', async () => {
    const blocked = newId();
    await open.running({ taskId: 'busy' });
    await open.commit([admit({ id, dueAt: later }), admit({ id: blocked, taskId: 'busy' })]);
    const at = (time: number): Transition => signal(id, 'ok', '', { endsWait: true, at: time });
    expect(await results(at(later), signal(blocked, 'a', ''), at(later - 1), at(later))).toEqual([
      'refused',
      'refused',
      'woke',
      'known',
    ]);
  });

  it.each([
    [{ maxRunning: 1 }, ['second']],
    [{ inOrder: true }, []],
  ])('lets a sleeper free its key with %o, unless that is in order', async (limits, whileAsleep) => {
    const policy = { ...defaultPolicy, limitKey: 'k' };
    const ready = async (...transitions: Transition[]): Promise<unknown[]> => {
      await open.commit([...transitions, promote(t0 + 5)]);
      return (await open.store.readReady('group', undefined, 9)).map(({ taskId }) => taskId);
    };
    await ready(limitKey(allKeys, limits), admit({ id, policy }), admit({ taskId: 'second', policy }));
    const seq = (await row())?.seq ?? -1;
    expect(await ready(start(seq), sleep(seq, later))).toEqual(whileAsleep);
    expect(await ready(signal(id, 'go', ''))).toEqual(['task']);
  });

  it('replaces the policy of a run together with the end of its attempt', async () => {
    const own = { ...defaultPolicy, failOnLoss: true };
    const marked = { ...own, marks: { onlyWaits: true } } as const;
    const runs = [0, 1, 2].map((i) => fireRun(t0 + i, { start: { worker, fence: 1 } }));
    const [plain = -1, changed = -1, stale = -1] = await open.made(await open.enrolled(), runs);
    const next = { dueAt: t0, retryTimes: 0, lostTimes: 0, isHandOver: true, policy: marked } as const;
    const ends = [handOver(plain), handOver(changed, { next }), handOver(stale, { next, attempt: 2 }), handOver(stale)];
    const policies = (await open.commit(ends)).map((end) => (end as FinishOutcome).ready?.policy);
    expect(policies).toEqual([defaultPolicy, marked, undefined, defaultPolicy]);
    expect(await row(runs[1]?.id)).toMatchObject({ marks: { onlyWaits: true } });
    const retried = { dueAt: later, retryTimes: 1, lostTimes: 0, policy: own };
    await open.commit([start(changed, { attempt: 2 }), retry(changed, later, { attempt: 2, next: retried })]);
    expect((await open.one(promote(later))).ready.map(({ policy }) => policy)).toEqual([own]);
  });

  it.each([1, 12])('replaces the policies of %i runs together with their starts', async (count) => {
    const filled = { ...defaultPolicy, maxRetryTimes: 2, open: 31, fromType: { max_retry_times: 2 } };
    const runs = Array.from({ length: count + 1 }, (_, i) => fireRun(t0 + i));
    const [stale = -1, ...seqs] = await open.made(await open.enrolled(), runs);
    await open.commit(seqs.map((seq) => start(seq, { policy: filled })));
    await open.commit([start(stale, { attempt: 2, policy: filled }), start(stale)]);
    const ends = await open.commit([stale, ...seqs].map((seq) => handOver(seq)));
    const policies = ends.map((end) => (end as FinishOutcome).ready?.policy);
    expect(policies).toEqual([defaultPolicy, ...seqs.map(() => filled)]);
    expect(await row(runs[1]?.id)).toMatchObject({ fromType: filled.fromType });
  });

  it('lets only a hand-over that says so outlive the deletion of its schedule', async () => {
    const runs = [0, 1].map((i) => fireRun(t0 + i, { start: { worker, fence: 1 } }));
    const [plain = -1, outliving = -1] = await open.made(await open.enrolled(), runs);
    await open.one(alter('delete'));
    const next = { dueAt: t0, retryTimes: 0, lostTimes: 0, isHandOver: true, outlivesSchedule: true } as const;
    expect(await open.commit([handOver(plain), handOver(outliving, { next })])).toMatchObject([
      { applied: false, scheduleStopped: true },
      { applied: true, ready: { seq: outliving } },
    ]);
    const again = await open.commit([start(outliving, { attempt: 2 }), handOver(outliving, { attempt: 2 })]);
    expect(again).toMatchObject([{ started: true }, { applied: true }]);
  });

  it('lets a run between two workers outlive a suspension, and has sleepers wait for the resume', async () => {
    const runs = [0, 1, 2].map((i) => fireRun(t0 + i, { start: { worker, fence: 1 } }));
    const [moving = -1, early = -1, late = -1] = await open.made(await open.enrolled(), runs);
    await open.commit([handOver(moving), sleep(early, later)]);
    expect(await open.one(alter('suspend'))).toMatchObject({ cancelled: [] });
    expect(await open.commit([sleep(late, t0), promote(later)])).toMatchObject([
      {},
      { ready: [], nextDueAt: undefined },
    ]);
    expect(await row(runs[1]?.id)).toMatchObject({ state: 'WAITING', waitsFor: 'resume' });
    const retried = [start(moving, { attempt: 2 }), retry(moving, later, { attempt: 2 })];
    expect(await open.commit(retried)).toMatchObject([{ started: true }, { scheduleStopped: true }]);
    await open.one(alter('resume', { version: 2, nextAt: later, at: later }));
    expect((await open.one(promote(later))).ready).toMatchObject([{ seq: early }, { seq: late }]);
  });

  it.each(['ready', 'blocked'])(
    'postpones a replaced run up to its longest wait, until it is %s',
    async (placement) => {
      if (placement === 'blocked') await open.running();
      const policy = { ...defaultPolicy, maxDebounceMs: 50 };
      const at = (ms: number): Transition =>
        admit({ policy, replaceOnExist: true, createdAt: t0 + ms, dueAt: t0 + ms + 30 });
      const [, second, ...others] = await open.commit([at(0), at(10), at(30), at(60)]);
      expect(second).not.toHaveProperty('dueAt');
      expect(others).toMatchObject([{ dueAt: t0 + 50 }, { dueAt: t0 + 50, placement }]);
      expect((await open.store.status.findInstance({ nodeGroup: 'group', taskId: 'task' }))?.dueAt).toBe(t0 + 50);
    },
  );

  it.each(['ready', 'blocked'])('replaces a %s run that is too late to start', async (placement) => {
    if (placement === 'blocked') await open.running();
    const policy = { ...defaultPolicy, startWithinMs: 50 };
    const at = (ms: number): Transition => admit({ policy, createdAt: t0 + ms, dueAt: t0 + ms });
    expect(await open.commit([at(0), at(50), at(51)])).toMatchObject([
      { result: 'accepted' },
      { result: 'duplicate' },
      { result: 'replaced', placement },
    ]);
  });

  it('does not replace a run that has started in time', async () => {
    const seq = await open.running({ policy: { ...defaultPolicy, startWithinMs: 50 } });
    const again = (): Transition => admit({ ignoreOnExist: true, createdAt: t0 + 51 });
    expect(await open.commit([again(), sleep(seq, later), again()])).toMatchObject([
      { result: 'duplicate' },
      {},
      { result: 'duplicate' },
    ]);
  });

  it('tells a new owner that a run of a schedule sleeps', async () => {
    const schedule = await open.enrolled();
    const run = fireRun(t0 + 1_000, { start: { worker, fence: 1 } });
    const { runs } = await open.one(fire(schedule, { runs: [run] }));
    await open.one(sleep(runs[0]?.seq ?? -1, later));
    expect((await open.load(0)).schedules.guarded).toMatchObject([{ id: run.id, phase: 'asleep' }]);
  });
}
