import { expect, it } from 'vitest';
import type { SubmittedJob } from '../../../services/job-client/job-client.ts';
import { DoNotRetry } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { restartableScene, task } from '../../harness/played/effects.ts';

const job = { ...task, request_id: 'invoice 17/ü\0' };
const name = { node_group: 'g', request_id: job.request_id };

/** The reply to a resend, from that to the first submission. */
const resent = (first: object, state?: string): object => ({
  ...first,
  resent: true,
  ...(state && { first_run_state: `INSTANCE_STATE_${state}` }),
});

it('a resend returns the first run, also after its end; another group or id is other work', async () => {
  const { lts, client, effects } = await restartableScene();
  const first = await client.submit({ ...job, delay: '1h' });
  expect(first.resent).toBeUndefined();
  expect(await client.submit(job)).toMatchObject(resent(first, 'WAITING'));
  await lts.advance('2h');
  expect(await client.submit({ ...job, delay: '1h' })).toMatchObject(resent(first, 'SUCCEEDED'));
  expect(await client.run({ ...job, task_id: 'renamed' })).toMatchObject({ instance_id: first.instance_id });
  await client.run({ ...job, task_id: 'elsewhere', node_group: 'other' });
  await client.run({ ...job, task_id: 'next', request_id: 'invoice 18' });
  await lts.advance('2h');
  expect(effects).toEqual(['t', 'elsewhere', 'next']);
});

it('concurrent and batched resends make one run each, in the order of their key', async () => {
  const { lts, client, effects } = await restartableScene();
  await client.limits.setGroup({ node_group: 'g', key_in_order: true });
  const tasks = Array.from({ length: 700 }, (_, i) => `t${i}`);
  const jobs = tasks.map((id, i) => ({ node_group: 'g', task_id: id, limit_key: 'k', request_id: i < 300 ? id : '' }));
  const resends = jobs.slice(0, 300);
  const results = await client.submitMany([...jobs.slice(0, 300), ...resends, ...resends, ...jobs.slice(300)]);
  await lts.settle({ busyTimeoutMs: 120_000 });
  expect(results.slice(300, 900)).toMatchObject(
    [...results.slice(0, 300), ...results.slice(0, 300)].map((first) => resent(first)),
  );
  expect(effects).toEqual(tasks);
});

it('other content gets a warning, and another type a refusal', async () => {
  const { lts, client, effects } = await restartableScene();
  const first = await client.submit({ ...job, ext_params: { a: '1', b: '2' } });
  expect(await client.submit({ ...job, ext_params: { b: '2', a: '1' }, type: 'default' })).toMatchObject(resent(first));
  for (const other of [{ payload_text: 'new' }, { task_id: 'other' }, { cron_expression: '@daily' }])
    expect(await client.submit({ ...job, ext_params: { a: '1', b: '2' }, ...other })).toMatchObject({
      instance_id: first.instance_id,
      message: expect.stringContaining('only that first job runs'),
    });
  await expect(client.submit({ ...job, type: 'mail' })).rejects.toMatchObject({ reason: 'REQUEST_ID_CONFLICT' });
  await lts.settle();
  expect(effects).toEqual(['t']);
});

it('a full backlog answers a resend, and a refused job leaves its request id free', async () => {
  const { lts, client, effects } = await restartableScene();
  await client.limits.setGroup({ node_group: 'g', backlog: 1 });
  const first = await client.submit({ ...job, delay: '1h' });
  const second = { ...task, task_id: 'second', request_id: 'second' };
  const full = { reason: 'BACKLOG_FULL' };
  expect(await client.submitMany([job, second, second])).toMatchObject([first, full, full]);
  await lts.advance('1h');
  await client.run(second);
  expect(effects).toEqual(['t', 'second']);
});

it('an ignored duplicate stays ignored after the other job has ended', async () => {
  const { lts, client, effects } = await restartableScene();
  await client.submit({ ...task, delay: '1m' });
  const ignored = await client.submit(job);
  await lts.advance('1m');
  expect(await client.submit(job)).toEqual({
    ...resent(ignored),
    _resent: 'resent',
    outcome: 'SUBMIT_OUTCOME_DUPLICATE_IGNORED',
  });
  await expect(client.cancel(name)).rejects.toThrow(`${ignored.existing_instance_id} had its task_id`);
  await lts.settle();
  expect(effects).toEqual(['t']);
});

it('a request id names its run in get, explain, signal and cancel', async () => {
  const { lts, client, effects } = await restartableScene();
  const { instance_id } = await client.submit({ ...job, delay: '1h' });
  expect([await client.get(name), await client.explain(name)]).toMatchObject([{ instance_id }, { instance_id }]);
  expect(await client.signal(name, 'paid')).toBe(instance_id);
  await expect(client.cancel({ ...name, node_group: 'other' })).rejects.toMatchObject({ reason: 'INSTANCE_NOT_FOUND' });
  expect(await client.cancel(name)).toMatchObject({ instance_ids: [instance_id] });
  await client.submit(job);
  await lts.advance('2h');
  expect(effects).toEqual([]);
});

it('retries, handlers, fires and shards do not inherit it', async () => {
  const charge = jobType({ type: 'charge', node_group: 'g' });
  const { lts, client, effects } = await restartableScene((done) => ({
    ...charge.runner(() => (done.push('charge') === 1 ? Promise.reject(new DoNotRetry('declined')) : undefined)),
    ...charge.onFailure(() => done.push('handler')),
    shard: () => done.push('shard'),
  }));
  await client.apply({ owner: 'app', revision: 1, jobs: [], failure_handlers: [charge.failureHandler] });
  const { instance_id } = await client.submit(charge.job({}, { request_id: 'charge' }));
  await lts.advance('1m');
  await client.retry({ instance_id });
  const schedule = { ...job, type: 'shard', cron_expression: '@hourly', sharding: { count: 2 } };
  const first = await client.submit(schedule);
  expect(await client.submit(schedule)).toEqual({ ...resent(first), _resent: 'resent' });
  expect(await client.submit(charge.job({}, { request_id: 'charge' }))).toMatchObject(
    resent({ instance_id }, 'FAILED'),
  );
  await lts.advance('2h');
  expect(effects).toEqual(['charge', 'handler', 'charge', 'shard', 'shard', 'shard', 'shard']);
  expect(await client.submit(charge.job({}, { request_id: 'charge' }))).toMatchObject({ instance_id, message: '' });
});

it('has up to 256 bytes, and is no default of a type', async () => {
  const { client } = await restartableScene();
  await client.run({ ...task, request_id: 'ü'.repeat(128) });
  await expect(client.submit({ ...task, request_id: 'ü'.repeat(129) })).rejects.toThrow('at most 256 bytes');
  expect(() => jobType({ type: 'mail', ...name })).toThrow('give it to job()');
});

it('a declared schedule has no delay, which each deployment would count anew', async () => {
  const { client } = await restartableScene();
  const apply = (more: object): Promise<unknown> =>
    client.apply({ owner: 'app', revision: 1, jobs: [{ ...task, cron_expression: '@daily', ...more }] });
  await expect(apply({ delay: '1d' })).rejects.toThrow('give start_time');
  await apply({ start_time: Date.UTC(2027, 5) });
});

it('a record with a request_id of the application is still read and cancelled by its id', async () => {
  const { lts, client, effects } = await restartableScene();
  const reply: SubmittedJob = await client.submit({ ...task, delay: '1h' });
  const record = { ...reply, request_id: 'of the web request' };
  expect(await client.get(record)).toMatchObject({ instance_id: record.instance_id });
  await client.cancel(record);
  await lts.advance('2h');
  expect(effects).toEqual([]);
});
