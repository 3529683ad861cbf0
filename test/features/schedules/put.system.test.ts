import { expect, it } from 'vitest';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { unaryMethods } from '../../../shared/json-api/methods.ts';
import { played } from '../../kit/played.ts';

const name = { node_group: 'shop', task_id: 'digest' };
const hourly = { ...name, type: 'digest', repeat_interval: '1h', payload: 'first' } as const;

async function shop(): Promise<{ lts: TestScheduler; sent: string[] }> {
  const sent: string[] = [];
  const lts = await played({ workers: { shop: ({ job }) => void sent.push(job.payload.toString()) } });
  return { lts, sent };
}

it('an hourly schedule that is saved four times runs once, and a change keeps its next time', async () => {
  const { lts, sent } = await shop();
  const outcomes: string[] = [];
  for (let save = 0; save < 4; save++) {
    outcomes.push((await lts.client.schedules.put(hourly)).outcome.replace('DEFINITION_OUTCOME_', ''));
    await lts.advance('10m');
  }
  expect(outcomes).toEqual(['CREATED', 'UNCHANGED', 'UNCHANGED', 'UNCHANGED']);
  expect(await lts.client.schedules.put({ ...hourly, payload: 'second' })).toMatchObject({
    outcome: 'DEFINITION_OUTCOME_CHANGED',
    changed_fields: ['payload'],
  });
  await lts.advance('19m');
  expect(sent).toEqual(['first']);
  await lts.advance('2m');
  expect(sent).toEqual(['first', 'second']);
  expect((await lts.client.schedules.get(name)).fire_count).toBe(2);
});

it('a suspension stays, omitted fields get their defaults, and a deleted schedule comes back', async () => {
  const { lts, sent } = await shop();
  const { schedules } = lts.client;
  await Promise.all([1, 2, 3].map(() => schedules.put({ ...hourly, title: 'Digest' })));
  await lts.advance('1m');
  await schedules.suspend(name);
  await schedules.put({ ...name, type: 'digest', cron_expression: '* * * * *' });
  await lts.advance('3h');
  expect(sent).toEqual(['first']);
  expect((await schedules.get(name)).job).toMatchObject({ title: '', repeat_interval: 0 });

  await schedules.delete(name);
  expect((await schedules.put({ ...hourly, payload: 'again' })).outcome).toBe('DEFINITION_OUTCOME_CREATED');
  await lts.advance('1m');
  expect(sent).toEqual(['first', 'again']);
});

it('warns that suspended does not stop a schedule that exists', async () => {
  const { lts } = await shop();
  const { schedules } = lts.client;
  const paused = { ...hourly, suspended: true };
  expect((await schedules.put(paused)).warnings).toEqual([]);
  expect((await schedules.put(paused)).warnings).toEqual([]);
  await schedules.resume(name);
  expect((await schedules.put(paused)).warnings).toEqual([expect.stringContaining('stays active')]);
  expect((await schedules.put({ ...paused, title: 'New' })).warnings).toEqual([
    expect.stringContaining('stays active'),
  ]);
  expect((await schedules.put(hourly)).warnings).toEqual([]);
});

it('put refuses what would not leave the schedule as given, and changes nothing then', async () => {
  const { lts } = await shop();
  const { schedules } = lts.client;
  await lts.client.apply({ owner: 'app', revision: 1, jobs: [{ ...hourly, task_id: 'owned' }] });
  await lts.client.submit({ node_group: 'shop', task_id: 'single', delay: '1d' });
  await schedules.put(hourly);

  await expect(schedules.put({ ...hourly, task_id: 'owned' })).rejects.toThrow(/belongs to app/);
  await expect(schedules.put({ ...hourly, task_id: 'single' })).rejects.toThrow(/has a job that waits/);
  await expect(schedules.put({ ...hourly, delay: '1h' })).rejects.toThrow(/give start_time/);
  await expect(schedules.put(name)).rejects.toThrow(/no schedule/);
  await expect(schedules.put({ ...hourly, type: 'bill', same_type_only: true })).rejects.toThrow(/of type digest/);
  await expect(schedules.put({ ...hourly, end_time: new Date('2020-01-01') })).rejects.toThrow(/time/);
  expect((await schedules.put({ ...hourly, same_type_only: true })).outcome).toBe('DEFINITION_OUTCOME_UNCHANGED');

  await lts.client.apply({ owner: 'app', revision: 2, jobs: [] });
  expect((await schedules.put({ ...hourly, task_id: 'owned' })).outcome).toBe('DEFINITION_OUTCOME_CREATED');
});

const delayed = jobType({ type: 'digest', ...name }).job('first', { repeat_interval: '1h', delay: '1m' });

it('put refuses the delay of a typed job, but not a time that has replaced it', async () => {
  const { schedules } = (await shop()).lts.client;
  await expect(schedules.put(delayed)).rejects.toThrow(/delay.*give start_time/);
  const timed = { ...delayed, trigger_time: new Date('2099-01-01') };
  expect((await schedules.put(timed)).outcome).toBe('DEFINITION_OUTCOME_CREATED');
});

it.each(['1m', 0])('put refuses the delay %j in JSON', (delay) => {
  const job = { ...name, repeat_interval: '1h', delay };
  expect(() => unaryMethods.get('/lts.v1.ScheduleService/PutSchedule')?.encode({ job })).toThrow(
    /delay.*give start_time/,
  );
});
