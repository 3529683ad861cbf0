/** Calendars in a cluster of three trackers. The simulation begins on Friday, 15 January 2027, at 08:00 UTC. */
import { expect, it } from 'vitest';
import { explainTarget } from '../../services/job-tracker/operations/status/explain/explain-instance.ts';
import { timeOf } from '../../services/job-tracker/store/task-key.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { epochMs } from './node-clock.ts';
import { Rights } from '../../shared/access/rights.ts';
import { sized } from '../kit/sized.ts';

const every5s = {
  task_id: 'tick',
  cron_expression: '*/5 * * * * *',
  time_zone: 'UTC',
  calendar: { name: 'c' },
  rely_on_prev_cycle: false,
  misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL' },
} as const;

/** The seconds since 08:00 of all stored runs and passed times. */
function secondsOf({ world }: AlertFixture): number[] {
  const keys = Array.from(world.db.tables.byId.values(), ({ key }) => key).filter((key) => key.startsWith('$tick#'));
  return keys.map((key) => (timeOf(key) - epochMs) / 1_000).toSorted((a, b) => a - b);
}

function steps(from: number, until: number): number[] {
  return Array.from({ length: (until - from) / 5 }, (_, i) => from + 5 * i);
}

const partitionOf = (fixture: AlertFixture): number => fixture.ownerOf(0).parts.groups.partitionOf('group-1');

it.each(sized([0, 3_000], [-3_000, -30, 0, 30, 300, 3_000, 9_990]))(
  'fires each open time once if the owner is killed %i ms after an edit',
  async (ms) => {
    const fixture = await AlertFixture.start();
    await fixture.put('calendar', 'base', { rules: [{ hours: '08:00-08:00:10' }, { hours: '08:01:30-09:00' }] });
    await fixture.put('calendar', 'c', { bases: ['base'] });
    await fixture.submit(every5s);
    const site = fixture.siteOf(partitionOf(fixture));
    const other = fixture.world.trackers.find((each) => each !== site)?.running;
    await fixture.pass(25_000 - fixture.world.scheduler.now);
    fixture.world.scheduler.after(5_000 + ms, 'the owner is killed', () => fixture.kill(site));
    await fixture.pass(5_000);
    const rules = [{ hours: '08:00-08:00:10' }, { hours: '08:00:35-08:01:10' }, { hours: '08:01:50-09:00' }];
    await fixture.put('calendar', 'base', { rules }, other);
    await fixture.pass(2 * minute);
    expect(secondsOf(fixture)).toEqual([...steps(10, 35), ...steps(70, 110)]);
  },
);

it('changes a calendar without a write to its schedules', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('calendar', 'c', {});
  await fixture.submit({ ...every5s, cron_expression: '0 9 * * *' });
  const before = structuredClone([...fixture.world.db.tables.schedules.values()]);
  await fixture.put('calendar', 'c', { rules: [{ days: ['FRI-SUN'], note: 'long weekend' }] });
  await fixture.pass(15_000);
  expect(structuredClone([...fixture.world.db.tables.schedules.values()])).toEqual(before);
  const target = { instance_id: '', node_group: 'group-1', task_id: 'tick' };
  const { causes } = await fixture.answer(explainTarget(fixture.ownerOf(partitionOf(fixture)).parts, target));
  expect(causes).toEqual([
    {
      reason: 'WAIT_REASON_CALENDAR',
      message: expect.stringMatching(/by calendar c; without it at 2027-01-15T09:00:00\+00:00 \(long weekend\)$/),
      until: Date.UTC(2027, 0, 18, 9),
    },
  ]);
});

it('holds only the schedules whose calendar is missing, alarms, and catches up when it is back', async () => {
  const fixture = await AlertFixture.start();
  await expect(fixture.submit(every5s)).rejects.toThrow(/NOT_FOUND.*there is no calendar/);
  const calendar = { rules: [{ hours: '08:00-08:00:10' }, { hours: '08:00:30-09:00' }] };
  await fixture.put('calendar', 'c', calendar);
  await fixture.submit(every5s, { ...every5s, task_id: 'plain', calendar: null });
  const { catalog, catalogRequests } = fixture.ownerOf(0).parts;
  const deletion = catalogRequests.delete({ kind: 'calendar', name: 'c' }, undefined);
  await expect(fixture.answer(deletion)).rejects.toThrow('schedule tick of group group-1 has calendar c');
  // A deletion can overtake a submit.
  await fixture.answer(catalog.delete(catalog.entries('calendar').get('c') as never));
  await fixture.pass(1.5 * minute);
  expect([secondsOf(fixture), fixture.problems()]).toMatchObject([[], [{ kind: 'SCHEDULE_OVERDUE', count: 1 }]]);
  await fixture.put('calendar', 'c', calendar);
  await fixture.pass(15_000);
  expect([secondsOf(fixture), fixture.problems()]).toEqual([steps(10, 30), []]);
});

it('alarms from 30 days before a calendar runs out', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  await fixture.put('calendar', 'far', { valid_until: '2027-02-15' });
  await fixture.put('calendar', 'near', { valid_until: '2027-02-14' });
  await fixture.pass(minute);
  const headline = 'Calendar near lists holidays only until 2027-02-14';
  expect(fixture.told()).toEqual([[headline]]);
  await fixture.put('calendar', 'near', { valid_until: '2027-12-31' });
  await fixture.pass(3 * minute);
  expect(fixture.told()).toEqual([[`Solved: ${headline}`]]);
});

it('has no deadline at a closed time, also if that is closed after the rule was made', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('calendar', 'c', {});
  const rule = { on: ['NOT_SUCCEEDED'], node_groups: ['group-1'], task_id: 'bill', time_zone: 'UTC', calendar: 'c' };
  await fixture.put('alert', 'bill', { ...rule, by: '* * * * *' });
  await fixture.pass(25_000);
  await fixture.put('calendar', 'c', { rules: [{ hours: '08:00-08:02' }] });
  await fixture.pass(80_000);
  expect(fixture.problems()).toEqual([]);
  await fixture.pass(40_000);
  expect(fixture.problems()).toMatchObject([{ values: { deadline: '2027-01-15 08:02:00 UTC' } }]);
});

it('fires the open times again after the clock was ahead at a closed one', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('calendar', 'c', {
    rules: [{ hours: '08:00-08:00:10' }, { hours: '08:00:20-08:01' }, { hours: '08:01:30-10:00' }],
  });
  await fixture.submit({ ...every5s, misfire_policy: { action: 'MISFIRE_ACTION_SKIP' } });
  await fixture.pass(17_000);
  fixture.world.storeWall.set(60 * minute);
  await fixture.pass(15_000);
  fixture.world.storeWall.set(0);
  await fixture.pass(1.5 * minute);
  const ran = Array.from(fixture.world.db.tables.byId.values()).filter(({ state }) => state === 'SUCCEEDED');
  expect(ran.map(({ key }) => (timeOf(key) - epochMs) / 1_000).toSorted((a, b) => a - b)).toEqual([
    10,
    15,
    ...steps(60, 90),
  ]);
});

it('lets all read a calendar, and only an operator of its name change it', async () => {
  const fixture = await AlertFixture.start();
  const { catalogRequests } = fixture.ownerOf(0).parts;
  const put = (name: string, role: string): Promise<unknown> => {
    const value = { kind: 'calendar', calendar: { bases: [], rules: [], valid_until: '' } } as never;
    return fixture.answer(catalogRequests.put({ name, value, dry_run: false }, new Rights([role])));
  };
  await put('hr-days', 'operate:hr-*');
  await expect(put('bank-days', 'operate:hr-*')).rejects.toThrow('needs the role operate in a group named bank-days');
  await expect(put('hr-days', 'submit')).rejects.toMatchObject({ reason: 'NOT_PERMITTED' });
  const read = catalogRequests.get('calendar', 'hr-days', new Rights(['submit:shop']));
  expect(await fixture.answer(read)).toMatchObject({ name: 'hr-days' });
});
