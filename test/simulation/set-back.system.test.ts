import { expect, it } from 'vitest';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { sized } from '../kit/sized.ts';
import { makeSchedule, type SimSchedule } from './make-schedule.ts';
import { settingsOf } from './settings.ts';
import { World } from './world.ts';

const hourMs = 3_600_000;

/** Makes a world with one group and no load, whose store has a clock of its own. */
function quietWorld(): World {
  return new World({
    ...settingsOf(2),
    partitions: 1,
    groups: 1,
    workersPerGroup: 1,
    loadUntilMs: 0,
    storeHasClock: true,
  });
}

/** Makes a random schedule that meets the condition. */
function make(world: World, isWanted: (schedule: SimSchedule) => boolean): SimSchedule {
  for (;;) {
    const at = world.storeWall.now();
    const made = makeSchedule(world.random, world.newId(), 'cycle-1', 'group-1', 'clients-0', at);
    if (isWanted(made)) return made;
  }
}

it.runIf(sized(false, true))(
  'a schedule that ran while the clock was an hour ahead continues as soon as it is resumed after the clock was set back, and runs no time twice',
  async () => {
    const world = quietWorld();
    const { scheduler, history, db } = world;
    const [client] = world.clients;
    await scheduler.runUntil(3_000);
    client?.schedules.enroll(
      make(world, ({ times, blocking }) => times === 'cron' && blocking.strategy === 'CONCURRENT'),
    );
    await scheduler.runUntil(5_000);
    world.storeWall.set(hourMs);
    await scheduler.runUntil(60_000);
    const name = { node_group: 'group-1', task_id: 'cycle-1' };
    const schedule = () => [...db.tables.schedules.values()][0];
    const ranFor = schedule()?.lastAt ?? 0;
    expect(ranFor - world.storeWall.now()).toBeGreaterThan(-60_000);
    world.storeWall.set(0);
    client?.schedules.call(name, 'suspend');
    await scheduler.runUntil(70_000);
    expect(schedule()?.state).toBe('SUSPENDED');
    client?.schedules.call(name, 'resume');
    await scheduler.runUntil(80_000);
    expect(schedule()?.state).toBe('ACTIVE');
    expect(schedule()?.nextAt).toBeLessThanOrEqual(world.storeWall.now() + 60_000);
    // Runs past the times that have already run.
    await scheduler.runUntil(hourMs + 120_000);
    expect(schedule()?.lastAt).toBeGreaterThan(ranFor);
    expect(history.violations).toEqual([]);
  },
);

it('a schedule that replaces a fixed delay from while the clock was ahead fires at its next time', async () => {
  const world = quietWorld();
  const { scheduler, history, db } = world;
  const [client] = world.clients;
  const schedule = () => [...db.tables.schedules.values()][0];
  await scheduler.runUntil(3_000);
  world.storeWall.set(hourMs);
  await scheduler.runUntil(5_000);
  const delayed = make(
    world,
    ({ times, count, bytes }) => times === 'delay' && count < 0 && decodeJob(bytes).execution_timeout === 0,
  );
  const plans = delayed.plans.map((plan) => ({ ...plan, durationMs: 30_000, outcome: 'SUCCESS' as const }));
  client?.schedules.enroll({ ...delayed, plans });
  // The clock is set back while a run is active, so the next time is not known yet.
  await scheduler.runUntil(30_000);
  expect(schedule()?.nextAt).toBeUndefined();
  expect(schedule()?.lastAt).toBeGreaterThan(world.storeWall.now() - hourMs / 2);
  world.storeWall.set(0);
  await scheduler.runUntil(80_000);
  client?.schedules.enroll(make(world, ({ times, bytes }) => times === 'cron' && decodeJob(bytes).replace_on_exist));
  await scheduler.runUntil(180_000);
  expect(schedule()?.plan).toContain('"cron"');
  expect(schedule()?.nextAt).toBeLessThanOrEqual(world.storeWall.now() + 60_000);
  expect(history.violations).toEqual([]);
});

it.each(['made', 'replaced'])(
  'a repeat schedule without a start that was %s while the clock was ahead goes on at its interval when it is right again',
  async (change) => {
    const world = quietWorld();
    const { scheduler, history, db } = world;
    const [client] = world.clients;
    const schedule = () => [...db.tables.schedules.values()][0];
    const enroll = (): void =>
      client?.schedules.enroll(
        make(
          world,
          ({ times, startAt, count, blocking, bytes }) =>
            times === 'grid' && startAt === 0 && count < 0 && blocking.limit === 0 && decodeJob(bytes).replace_on_exist,
        ),
      );
    await scheduler.runUntil(3_000);
    if (change === 'replaced') enroll();
    await scheduler.runUntil(30_000);
    world.storeWall.set(hourMs);
    await scheduler.runUntil(35_000);
    enroll();
    await scheduler.runUntil(60_000);
    expect(schedule()?.createdAt).toBeGreaterThan(world.storeWall.now() - 30_000);
    expect(schedule()?.lastAt).toBeGreaterThan(world.storeWall.now() - 60_000);
    world.storeWall.set(0);
    await scheduler.runUntil(180_000);
    expect(schedule()?.lastAt).toBeGreaterThan(world.storeWall.now() - 60_000);
    expect(schedule()?.lastAt).toBeLessThanOrEqual(world.storeWall.now());
    expect(history.violations).toEqual([]);
  },
);
