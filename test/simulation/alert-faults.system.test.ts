import { expect, it, onTestFinished } from 'vitest';
import { failedStates } from '../../services/job-tracker/core/reads/failure-cause.ts';
import { sized } from '../kit/sized.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { Faults } from './faults.ts';
import { Random } from './random.ts';
import { settingsOf } from './settings.ts';

const failed = '1 run of type mail in group group-1 failed';

async function withFailure(): Promise<AlertFixture> {
  const fixture = await (await AlertFixture.start()).setUp();
  fixture.plans.set('mail', { outcome: 'FAILED' });
  await fixture.submit({ type: 'mail' });
  return fixture;
}

it.each([
  ['before the notice is stored', 1],
  ['after the notice is stored', 1],
  ['after the notice is sent', 2],
  ['after it is stored as done', 1],
])('a sender that is killed %s loses nothing, and the notice comes %d times under one id', async (step, times) => {
  const fixture = await withFailure();
  const { catalog } = fixture.world.db;
  const put = catalog.putEntry.bind(catalog);
  let kills = 0;
  const killAt = (point: string): boolean => point === step && kills++ === 0 && (fixture.kill(fixture.siteOf(0)), true);
  catalog.putEntry = (row, fence) => {
    const [isPending, isDone] = ['"pending"', '"told"'].map((part) => row.body.includes(part));
    if ((isPending && killAt('before the notice is stored')) || (isDone && killAt('after the notice is sent')))
      return false;
    const isStored = put(row, fence);
    if (isPending) killAt('after the notice is stored');
    if (isDone) killAt('after it is stored as done');
    return isStored;
  };
  await fixture.pass(3 * minute);
  expect(kills).toBeGreaterThan(0);
  expect(new Set(fixture.notices.map(({ id }) => id)).size).toBe(1);
  expect(fixture.told()).toEqual(Array(times).fill([failed]));
});

it('a sender that is paused between storing and sending leaves the notice to its successor', async () => {
  const fixture = await withFailure();
  const { db, scheduler, network } = fixture.world;
  const put = db.catalog.putEntry.bind(db.catalog);
  let resume: (() => void) | undefined;
  db.catalog.putEntry = (row, fence) => {
    if (resume === undefined && row.body.includes('"pending"')) {
      const { process, registry } = fixture.ownerOf(0);
      scheduler.pause(process);
      network.paused(process);
      const reconnect = registry.cut();
      resume = () => (scheduler.resume(process), reconnect());
    }
    return put(row, fence);
  };
  await fixture.pass(2 * minute);
  expect(fixture.told()).toEqual([[failed]]);
  resume?.();
  await fixture.pass(minute);
  expect(fixture.told()).toEqual([]);
});

it('a channel that fails gets one notice with the present state, and another channel hears of it', async () => {
  const fixture = await withFailure();
  await fixture.put('channel', 'spare', { format: 'slack', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'spare', { on: ['CHANNEL_FAILING'], to: ['spare'] });
  const tries: number[] = [];
  fixture.beforeNotice = ({ channel }) => {
    if (channel !== 'ops') return;
    tries.push(fixture.world.scheduler.now);
    throw Object.assign(new Error('status 429'), { retryAfterMs: tries.length === 1 ? 90_000 : undefined });
  };
  await fixture.pass(2 * minute);
  await fixture.submit({ type: 'mail' }, { type: 'mail' });
  await fixture.pass(5 * minute);
  expect((tries[1] ?? 0) - (tries[0] ?? 0)).toBeGreaterThanOrEqual(90_000);
  expect(tries.length).toBeLessThan(8);
  expect(fixture.told()).toEqual([['Channel ops cannot deliver notices']]);
  expect(fixture.ownerOf(0).parts.alerts.notices()).toContainEqual(
    expect.objectContaining({ channel: 'ops', error: 'status 429' }),
  );
  fixture.beforeNotice = () => undefined;
  await fixture.pass(4.5 * minute);
  expect(fixture.told()).toEqual([
    ['3 runs of type mail in group group-1 failed'],
    ['Solved: Channel ops cannot deliver notices'],
  ]);
});

it.each([
  ['', false],
  [', also if the tracker that has spoken is killed', true],
])('a store that is away for three trackers makes one notice and one "solved"%s', async (_, killsSpeaker) => {
  const fixture = await (await AlertFixture.start()).setUp();
  const { world } = fixture;
  await fixture.pass(20_000);
  fixture.beforeNotice = (_notice, tracker) => {
    fixture.beforeNotice = () => undefined;
    const site = world.trackers.find(({ running }) => running === tracker);
    if (killsSpeaker && site) world.scheduler.after(5_000, 'kill', () => fixture.kill(site, 10 * minute));
  };
  for (const { lane } of world.runningTrackers) lane.refusing = 'STORE_FAILED';
  await fixture.pass(4 * minute);
  const headline = 'The store is unavailable, so no job can start or finish';
  expect(fixture.told()).toEqual([[headline]]);
  for (const { lane } of world.runningTrackers) lane.refusing = undefined;
  await fixture.pass(3 * minute);
  const titles = [`Solved: ${headline}`, ...(killsSpeaker ? ['The cluster has lost 1 tracker'] : [])];
  expect(fixture.told()).toEqual(titles.map((title) => [title]));
  expect(fixture.ownerOf(0).parts.alerts.notices()[0]?.title).toBe(titles.at(-1));
});

it('a rolling restart of trackers and workers says nothing, neither of new problems nor that an open one is solved', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  const { world } = fixture;
  await fixture.submit({ task_id: 'often', cron_expression: '*/5 * * * * ?' });
  await fixture.submit({ node_group: 'nobody' });
  await fixture.pass(3 * minute);
  const [{ since } = { since: 0 }] = fixture.problems();
  expect(fixture.told()).toEqual([['No worker can run the next job of group nobody; 1 ready']]);
  for (const site of [...world.trackers, ...world.workers]) {
    await fixture.answer(site.running?.leave() ?? Promise.resolve());
    await fixture.pass(10_000);
    if ('place' in site) world.startWorker(site);
    else world.startTracker(site);
    await fixture.pass(10_000);
  }
  await fixture.pass(6 * minute);
  expect([fixture.told(), fixture.problems()]).toMatchObject([[], [{ kind: 'NO_WORKER', since }]]);
});

it('calls a heartbeat every minute, and not while the store is away', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('channel', 'pulse', { format: 'heartbeat', url: 'http://127.0.0.1/' });
  await fixture.pass(3 * minute);
  expect(fixture.told()).toEqual([[], [], []]);
  for (const { lane } of fixture.world.runningTrackers) lane.refusing = 'STORE_FAILED';
  await fixture.pass(2 * minute);
  expect(fixture.told()).toEqual([]);
});

it.each(Array.from({ length: sized(1, 100) }, (_, i) => 2 * i + 4))(
  'under the load and the faults of seed %d, the numbers told add up to the failed runs in the store',
  async (seed) => {
    // The jitter of back-offs also follows from the seed.
    const { random } = Math;
    Math.random = new Random(seed).next;
    onTestFinished(() => void (Math.random = random));
    // A clock that is set back may hide a failure, or show it twice.
    const fixture = await AlertFixture.start({ ...settingsOf(seed), storeHasClock: true, stepMs: 0 });
    const { world } = fixture;
    await fixture.setUp();
    const from = world.db.catalog.findEntry('alert', 'failed')?.changedAt ?? 0;
    new Faults(world);
    await world.scheduler.runUntil(world.settings.loadUntilMs);
    const ended = (): number =>
      [...world.db.tables.rows.values()].filter(
        ({ state, endedAt, policy }) =>
          failedStates.some((each) => each === state) && endedAt >= from && policy.parent === undefined,
      ).length;
    for (let before = -1; before !== ended(); await fixture.pass(6.5 * minute)) {
      before = ended();
      for (let i = 0; i < 5; i++, await fixture.pass(2_000)) world.clients[0]?.schedules.endAll();
    }
    // The final count comes with the "solved", ten quiet minutes after the last failure.
    for (let i = 0; i < 20 && fixture.problems().some(({ kind }) => kind === 'FAILED'); i++) await fixture.pass(minute);
    await fixture.pass(minute);
    const items = fixture.notices
      .flatMap(({ items: some }) => some)
      .filter(({ labels }) => labels['kind'] === 'FAILED');
    const last = new Map(items.map(({ key, since, count }) => [`${key} ${since}`, count]));
    expect(ended()).toBeGreaterThan(0);
    expect([...last.values()].reduce((sum, count) => sum + count, 0)).toBe(ended());
  },
);
