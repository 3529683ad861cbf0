/** The paths that only a busy tracker takes. */
import { afterAll, beforeEach, expect, it, vi } from 'vitest';
import type { WorkerSession } from '../../services/job-tracker/core/dispatch/worker-session.ts';
import type { FeedbackRow } from '../../services/job-tracker/store/log-and-feedback-rows.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { SubmitResult } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { sized } from '../kit/sized.ts';
import { AlertFixture } from './alert-fixture.ts';
import { Random } from './random.ts';
import { settingsOf } from './settings.ts';
import { World } from './world.ts';

// The jitter of back-offs shifts the simulated delays, of which a few are longer than an admit waits.
const { random } = Math;
beforeEach(() => void (Math.random = new Random(1).next));
afterAll(() => void (Math.random = random));

it.each(Array.from({ length: sized(1, 50) }, (_, i) => i + 1))(
  'without a fault, each result of seed %d comes once, and one from memory equals its row in the store',
  async (seed) => {
    const world = new World({ ...settingsOf(seed), loadEveryMs: 200, burst: 20, loadUntilMs: 20_000 });
    const [sent, fresh, stored] = [[] as string[], [] as FeedbackRow[], [] as unknown[]];
    await world.scheduler.runUntil(8_000);
    for (const { parts } of world.runningTrackers) {
      const owed = parts.delivery.owed.bind(parts.delivery);
      parts.delivery.owed = (group, row) => {
        const kept =
          row &&
          world.db
            .readFeedback(group, [...parts.groups.partitions.keys()], 0, Infinity, Infinity)
            .find(({ id }) => id === row.id);
        if (row && kept) [fresh[fresh.length], stored[stored.length]] = [row, { ...kept, seq: 0 }];
        owed(group, row);
      };
      for (const receiver of parts.delivery.receivers()) {
        const send = receiver.send.bind(receiver);
        receiver.send = (rows) => {
          // A handler that has failed gets its result again.
          sent.push(...rows.map(({ id, deliveries }) => `${id} ${deliveries}`));
          send(rows);
        };
      }
    }
    await world.scheduler.runUntil(40_000);
    expect(fresh.length).toBeGreaterThan(10);
    expect(fresh).toEqual(stored);
    expect(sent.filter((each, at) => sent.indexOf(each) !== at)).toEqual([]);
  },
);

/** A group with one worker, which holds admits at any rate. */
async function holdingFixture(durationMs: number): Promise<{
  fixture: AlertFixture;
  submit: (count: number, job?: object) => Promise<SubmitResult[]>;
  kinds: string[];
}> {
  const fixture = await AlertFixture.start({ partitions: 1, groups: 1, minStartRate: 0 });
  const { world } = fixture;
  fixture.plans.set('quick', { durationMs });
  await fixture.submit({});
  await fixture.pass(1_300);
  const kinds: string[] = [];
  world.db.onApplied = (transition) => void kinds.push(transition.kind);
  const submit = (count: number, job = {}): Promise<SubmitResult[]> => {
    const ids = Array.from({ length: count }, () => world.newId());
    const jobs = ids.map((id) =>
      encodeJob({ instance_id: id, task_id: id, node_group: 'group-1', type: 'quick', ...job }),
    );
    return fixture.ownerOf(0).parts.admission.submit(jobs, false);
  };
  return { fixture, submit, kinds };
}

const slotsOf = ({ world }: AlertFixture): number => world.workers[0]?.place.workThreads ?? 0;
const outcomesOf = (results: readonly SubmitResult[]): string[] => [
  ...new Set(results.map(({ outcome, reason }) => reason || String(outcome))),
];

it('an admit that gets a slot within the wait is stored with its start', async () => {
  const { fixture, submit, kinds } = await holdingFixture(1);
  const results = await fixture.answer(submit(slotsOf(fixture) + 1));
  await fixture.pass(1_000);
  expect([outcomesOf(results), new Set(kinds)]).toEqual([['SUBMIT_OUTCOME_ACCEPTED'], new Set(['admit', 'finish'])]);
});

it('keyed admits that get a slot within the wait are stored with their starts', async () => {
  const { fixture, submit, kinds } = await holdingFixture(1);
  const calls = Array.from({ length: slotsOf(fixture) + 1 }, (_, i) => submit(1, { limit_key: `key-${i}` }));
  expect(outcomesOf((await fixture.answer(Promise.all(calls))).flat())).toEqual(['SUBMIT_OUTCOME_ACCEPTED']);
  await fixture.pass(1_000);
  expect(new Set(kinds)).toEqual(new Set(['admit', 'finish', 'promote']));
});

it('held admits of one call and one key are stored in one commit, although their slots come one by one', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  const { parts } = fixture.ownerOf(0);
  await fixture.answer(submit(slotsOf(fixture) - 1));
  fixture.plans.set('brief', { durationMs: 20 });
  await fixture.answer(submit(1, { type: 'brief' }));
  const commits = vi.spyOn(parts.store, 'commit');
  const held = submit(3, { limit_key: 'acme' });
  expect(parts.groups.groups.get('group-1')?.held).toBe(3);
  await fixture.answer(held);
  const admits = commits.mock.calls.map(([{ transitions }]) => transitions.filter(({ kind }) => kind === 'admit'));
  expect(admits.filter(({ length }) => length > 0)).toMatchObject([[{ start: expect.anything() }, {}, {}]]);
});

it('a key with a backlog reserves no slots until its last held job is released', async () => {
  const { fixture, submit } = await holdingFixture(1_000);
  const { parts } = fixture.ownerOf(0);
  await fixture.answer(parts.limits.setKey('group-1', 'acme', { maxRunning: 1 }));
  const hadSlot: boolean[] = [];
  fixture.world.db.onApplied = (t) => {
    if (t.kind === 'admit') hadSlot.push(t.start !== undefined);
  };
  for (let i = 0; i < 3; i++) await fixture.answer(submit(1, { limit_key: 'acme' }));
  await fixture.pass(10_000);
  await fixture.answer(submit(1, { limit_key: 'acme' }));
  expect(hadSlot).toEqual([true, true, false, true]);
});

it('admits that get no slot are stored after the wait in their order, and count for the backlog meanwhile', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  const { parts } = fixture.ownerOf(0);
  await fixture.answer(submit(slotsOf(fixture)));
  const held = submit(3);
  expect(parts.groups.groups.get('group-1')?.held).toBe(3);
  expect(parts.backlog.room(parts.groups.group('group-1', 0))).toBe(fixture.world.settings.backlogLimit - 3);
  const ids = (await fixture.answer(held)).map(({ instance_id: id }) => id);
  expect(fixture.world.db.tables.in('READY').map(({ id }) => id)).toEqual(ids);
});

it('a job of another priority does not wait behind held admits', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  await fixture.answer(submit(slotsOf(fixture)));
  const both = Promise.all([submit(3), submit(1, { priority: 1 })]);
  expect(fixture.ownerOf(0).parts.groups.groups.get('group-1')?.held).toBe(0);
  expect(outcomesOf((await fixture.answer(both)).flat())).toEqual(['SUBMIT_OUTCOME_ACCEPTED']);
});

it('a job that no worker may start does not make others wait while slots are free', async () => {
  const { fixture, submit } = await holdingFixture(1);
  // At a rate of 0, a group with a ready job would hold nothing.
  await fixture.answer(submit(500));
  await fixture.answer(submit(slotsOf(fixture), { placement: { tags: ['none-has-it'] } }));
  const group = fixture.ownerOf(0).parts.groups.group('group-1', 0);
  while (group.readyCount > slotsOf(fixture)) await fixture.pass(100);
  group.started += 10_000;
  await fixture.pass(100);
  void submit(1);
  expect(group.held).toBe(0);
});

it('a schedule does not pass a held job of its task', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  await fixture.answer(submit(slotsOf(fixture)));
  const both = Promise.all([submit(1, { task_id: 'a' }), submit(1, { task_id: 'a', cron_expression: '0 0 1 1 *' })]);
  expect((await fixture.answer(both)).map(outcomesOf)[0]).toEqual(['SUBMIT_OUTCOME_ACCEPTED']);
});

it('a cancel finds a held job', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  await fixture.answer(submit(slotsOf(fixture)));
  void submit(1, { task_id: 'a' });
  const cancel = fixture.ownerOf(0).parts.cancellation.cancel({ instance_id: '', task_id: 'a', node_group: 'group-1' });
  expect(await fixture.answer(cancel)).toMatchObject({ outcome: 'CANCEL_OUTCOME_CANCELLED' });
});

it('of held jobs with one task id, the first is accepted and the last replacement stays', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  await fixture.answer(submit(slotsOf(fixture)));
  const calls = [submit(2, { task_id: 'a' }), submit(1, { task_id: 'a', replace_on_exist: true })];
  const results = (await fixture.answer(Promise.all(calls))).flat();
  expect(results.map(({ outcome }) => outcome)).toEqual([
    'SUBMIT_OUTCOME_ACCEPTED',
    'SUBMIT_OUTCOME_DUPLICATE_IGNORED',
    'SUBMIT_OUTCOME_REPLACED',
  ]);
  expect(fixture.world.db.tables.in('READY').map(({ id }) => id)).toEqual([results[2]?.instance_id]);
});

it('a tracker stores the log lines that have gathered, and acknowledges them, before it hands their group over', async () => {
  const { fixture } = await holdingFixture(1);
  const tracker = fixture.ownerOf(0);
  const { logs, groups } = tracker.parts;
  const acked: boolean[] = [];
  const session = { ackLogs: () => acked.push(groups.partitions.has(0)), flush: () => undefined };
  for (let sequence = 1; sequence <= 20; sequence++)
    logs.take('group-1', session as unknown as WorkerSession, { sequence, lines: [] });
  await fixture.answer(tracker.parts.ownership.release());
  await fixture.pass(1_000);
  expect(acked).toEqual(Array(20).fill(true));
});

it('held admits are answered when their tracker leaves, and the accepted ones are exactly those in the store', async () => {
  const { fixture, submit } = await holdingFixture(60_000);
  await fixture.answer(submit(slotsOf(fixture)));
  const held = submit(3);
  void fixture.ownerOf(0).leave();
  const results = await fixture.answer(held);
  const accepted = results.filter(({ outcome }) => outcome === 'SUBMIT_OUTCOME_ACCEPTED');
  expect(fixture.world.db.tables.in('READY').map(({ id }) => id)).toEqual(accepted.map(({ instance_id: id }) => id));
});

it('a group of many workers uses all their slots, and sends again what a lost stream has dropped', async () => {
  const fixture = await AlertFixture.start({ partitions: 1, groups: 1, workersPerGroup: 20 });
  const { world } = fixture;
  const able = world.workers.filter(({ place }) => place.types.length === 0);
  const slots = able.reduce((sum, { place }) => sum + place.workThreads, 0);
  fixture.plans.set('slow', { durationMs: 5_000 });
  const ids = await fixture.submit(...Array.from({ length: 3 * slots }, () => ({ type: 'slow' })));
  for (let i = 0; i < 10; i++) world.network.cutOne();
  await fixture.pass(3_000);
  expect(world.db.tables.in('EXECUTING')).toHaveLength(slots);
  await fixture.pass(20_000);
  expect(
    ids.map((id) => world.db.tables.byId.get(id)).filter((row) => row?.state !== 'SUCCEEDED' || row.attempts !== 1),
  ).toEqual([]);
});
