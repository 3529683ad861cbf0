import { expect, it } from 'vitest';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import type { AppliedDefinitions, Definitions, JobInput } from '../../../services/job-client/index.ts';
import { played } from '../../kit/played.ts';

const name = { node_group: 'shop', task_id: 'report' };
const report: JobInput = { ...name, type: 'report', cron_expression: '0 * * * *' };

interface Shop {
  lts: TestScheduler;
  sent: string[];
  apply: (jobs: JobInput[], more?: Partial<Definitions>) => Promise<AppliedDefinitions['changes']>;
}

async function shop(): Promise<Shop> {
  const sent: string[] = [];
  const lts = await played({ workers: { shop: ({ job }) => void sent.push(job.payload.toString()) } });
  const apply: Shop['apply'] = async (jobs, more) =>
    (await lts.client.apply({ owner: 'app', revision: 1, jobs, ...more })).changes;
  return { lts, sent, apply };
}

it('edits outlast restarts and changes of other fields, until their own declaration changes', async () => {
  const { lts, sent, apply } = await shop();
  await apply([{ ...report, priority: 3, description: 'old' }], { keep_edits: false });
  await lts.client.schedules.update({ ...name, payload: '北京,7天', title: 'Report', priority: 9 });

  expect(await apply([{ ...report, priority: 3, description: 'old' }])).toMatchObject([
    { outcome: 'DEFINITION_OUTCOME_UNCHANGED', kept_fields: ['title', 'payload', 'priority'] },
  ]);
  expect(await apply([{ ...report, priority: 4 }])).toMatchObject([
    { changed_fields: ['description', 'priority'], kept_fields: ['title', 'payload'] },
  ]);
  await lts.advance('1h');
  expect(sent).toEqual(['北京,7天']);

  await apply([report], { force: true });
  await lts.advance('1h');
  expect(sent).toEqual(['北京,7天', '']);
});

it('keep_edits: false undoes an edit', async () => {
  const { lts, sent, apply } = await shop();
  await apply([report]);
  await lts.client.schedules.update({ ...name, payload: 'edited' });
  await apply([report], { keep_edits: false });
  await lts.advance('1h');
  expect(sent).toEqual(['']);
});

it.each([
  ['stays suspended', true, []],
  ['is created again', false, ['']],
])('a schedule that one apply drops and the next one has %s', async (_, isSuspended, expected) => {
  const { lts, sent, apply } = await shop();
  await apply([report]);
  if (isSuspended) await lts.client.schedules.suspend(name);
  await apply([]);
  await apply([report]);
  await lts.advance('1h');
  expect(sent).toEqual(expected);
});

it('the timing fields change together', async () => {
  const { lts, apply } = await shop();
  await apply([report]);
  await lts.client.schedules.update({ ...name, repeat_interval: '5m' });
  await apply([{ ...report, title: 'Report' }]);
  expect((await lts.client.schedules.get(name)).job).toMatchObject({ repeat_interval: 300_000, title: 'Report' });

  const [change] = await apply([{ ...report, time_zone: 'Asia/Shanghai' }]);
  expect(change?.warnings).toEqual([]);
  expect((await lts.client.schedules.get(name)).job).toMatchObject({
    cron_expression: '0 * * * *',
    time_zone: 'Asia/Shanghai',
    repeat_interval: 0,
  });
});

it('a suspended schedule outlasts a process that does not declare it, and an active one does not', async () => {
  const { lts, sent, apply } = await shop();
  await apply([report, { ...report, task_id: 'active' }]);
  await lts.client.schedules.suspend(name);
  expect(await apply([])).toMatchObject([
    { name: 'report', outcome: 'DEFINITION_OUTCOME_UNCHANGED', warnings: [expect.stringContaining('suspended')] },
    { name: 'active', outcome: 'DEFINITION_OUTCOME_DELETED' },
  ]);
  await apply([{ ...report, end_time: new Date('2020-01-01') }]);
  await apply([report]);
  await lts.advance('3h');
  expect(sent).toEqual([]);

  await lts.client.schedules.resume(name);
  expect(await apply([])).toMatchObject([{ name: 'report', outcome: 'DEFINITION_OUTCOME_DELETED' }]);
});

it('a new hidden value is written with its declared address, and edits that do not fit are undone', async () => {
  const { lts, apply } = await shop();
  const never = { ...name, cron_expression: '@never' };
  const call = (key: string): JobInput => ({
    ...never,
    web_call: { url: 'https://a.example/', headers: { Key: key } },
  });
  await apply([call('old')]);
  await lts.client.schedules.update({ ...name, web_call: { url: 'https://b.example/', headers: { Key: 'old' } } });
  expect(await apply([call('old')])).toMatchObject([{ changed_fields: [], kept_fields: ['web_call'] }]);
  expect(await apply([call('new')], { dry_run: true })).toMatchObject([{ changed_fields: [] }]);
  expect(await apply([call('new')])).toMatchObject([{ changed_fields: ['web_call'], kept_fields: [] }]);
  expect((await lts.client.schedules.get(name)).job?.web_call?.url).toBe('https://a.example/');

  await apply([report]);
  await lts.client.schedules.update({ ...name, type: 'lts.script', script: { program: 'true' } });
  const [change] = await apply([call('new')]);
  expect(change?.warnings).toEqual([expect.stringContaining('edits do not fit')]);
  expect((await lts.client.schedules.get(name)).job?.script).toBeFalsy();
});
