/** New input that would be ignored or misread is refused. What is stored goes on. */
import { randomFillSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import type { JobInput } from '../../../services/job-client/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { idGenerator } from '../../../shared/ids.ts';
import { type Flow, scene, step } from '../../harness/played/scene.ts';
import { submitKept } from '../../kit/submit-kept.ts';

const name = { task_id: 't', node_group: 'g' };
const payout = (wait: object): { workflow: Flow } => ({
  workflow: {
    steps: [{ name: 'ok', job: { wait: { text: 'Pay?', timeout: '1h', ...wait } } }, step('pay', 'ok')],
  },
});
const daily = { cron_expression: '0 9 * * *', time_zone: 'UTC' };

describe('a question without approval', () => {
  it('pays nothing, and pays after an approval once it is corrected', async () => {
    const { lts, effects, submit } = await scene();
    await expect(submit(payout({}))).rejects.toThrow(/step ok: wait.text asks nobody.*add approval: true/);
    await lts.advance('2h');
    expect(effects).toEqual([]);
    await lts.client.workflows.approve(await submit(payout({ approval: true })), { step: 'ok' });
    await lts.settle();
    expect(effects).toEqual(['pay']);
  });

  it('is refused in each way to store a schedule, with the other schedules of an apply', async () => {
    const { lts, effects, submit } = await scene();
    const { client } = lts;
    const wrong = { ...name, ...daily, ...payout({}) };
    const other = { ...name, ...daily, task_id: 'other', payload: 'other' };
    await expect(submit(wrong)).rejects.toThrow('asks nobody');
    await expect(client.schedules.put(wrong)).rejects.toThrow('asks nobody');
    await expect(client.apply({ owner: 'o', revision: 1, jobs: [other, wrong] })).rejects.toThrow(
      'schedule t: step ok',
    );
    await submit({ ...wrong, ...payout({ approval: true }) });
    await expect(client.schedules.update({ ...name, ...payout({}) })).rejects.toThrow('asks nobody');
    await lts.advance('2d');
    expect(effects).toEqual([]);
  });

  it('runs from an outbox, is answered again when it is resent, and can be retried', async () => {
    const { lts, effects, broken, startWorker } = await scene();
    await startWorker('other');
    broken.add('pay');
    const job = {
      ...name,
      instance_id: idGenerator(randomFillSync)(lts.now.getTime()),
      workflow: { steps: [{ name: 'away', job: { node_group: 'other', ...payout({}) } }] },
    };
    const run = await submitKept(lts, job);
    expect(await lts.client.submit(job)).toMatchObject({ instance_id: run.instance_id });
    await lts.advance('2h');
    broken.clear();
    await lts.client.retry(run);
    await lts.advance('2h');
    expect(effects).toEqual(['pay']);
  });

  it('stays in a stored schedule that is submitted, put, edited, restored and applied', async () => {
    const { lts, effects } = await scene();
    const { client } = lts;
    const job = { ...name, ...daily, ...payout({}) };
    await submitKept(lts, job);
    await client.submit({ ...job, replace_on_exist: true });
    await client.schedules.put(job);
    await client.schedules.update({ ...name, title: 'edited' });
    await client.schedules.delete(name);
    await client.schedules.restore(name);
    await client.schedules.resume(name);
    await client.apply({ owner: 'o', revision: 1, jobs: [job] });
    await lts.advance('1d');
    await client.schedules.suspend(name);
    await lts.advance('2h');
    expect(effects).toEqual(['pay']);
  });
});

it('a retry_policy without retries is accepted without a warning', async () => {
  const { lts, effects } = await scene();
  const { message } = await lts.client.submit({ ...name, payload: 'mail', retry_policy: { delay: '1m' } });
  await lts.settle();
  expect([message, effects]).toEqual(['', ['mail']]);
});

it('an update can turn the results of a schedule off', async () => {
  const { lts, submit } = await scene();
  await submit({ ...daily, need_feedback: true, submit_node_group: 'app' });
  const { job } = await lts.client.schedules.update({ ...name, need_feedback: false });
  expect(job).toMatchObject({ need_feedback: false, submit_node_group: '' });
});

it.each([
  ['SKIP', 5],
  ['NEXT', 7],
] as const)('periods with a calendar need a shift, and with %s a week has %i runs', async (shift, runs) => {
  const { lts, effects, submit } = await scene();
  await lts.client.calendars.put({ name: 'work', rules: [{ days: ['SAT-SUN'] }] });
  const job = { ...daily, data_period: { unit: 'DAY' }, blocking_policy: { strategy: 'SERIAL' } } as const;
  await expect(submit({ ...job, calendar: { name: 'work' } })).rejects.toThrow(/calendar.shift NEXT.* or SKIP/);
  await submit({ ...job, calendar: { name: 'work', shift } });
  await lts.advance('7d');
  const before = effects.length;
  await lts.advance('7d');
  expect(effects.length - before).toBe(runs);
});

it('apply refuses a typed schedule with a delay, and takes one with a start_time', async () => {
  const { lts, effects } = await scene();
  const sync = jobType<string>({ ...name, type: 'default', repeat_interval: '1d' });
  const apply = (job: JobInput): Promise<unknown> => lts.client.apply({ owner: 'o', revision: 1, jobs: [job] });
  await expect(apply(sync.job('moved', { delay: '1h' }))).rejects.toThrow('give start_time');
  await apply(sync.job('fixed', { start_time: lts.now.getTime() + 3_600_000 }));
  await lts.advance('2h');
  expect(effects).toEqual([expect.stringContaining('fixed')]);
});

it('only a failure handler for one type can undo', async () => {
  const { lts, effects, broken, submit } = await scene((done) => ({ refund: () => void done.push('refund') }));
  const handler = { node_group: 'g', type: '*', handler_type: 'refund', undoes: true };
  const apply = (type: string): Promise<unknown> =>
    lts.client.apply({ owner: 'o', revision: 1, jobs: [], failure_handlers: [{ ...handler, type }] });
  await expect(apply('*')).rejects.toThrow('never undoes');
  await expect(
    (lts as PlayedScheduler).call('CatalogService/PutCatalogEntry', { name: 'h', value: { handler } }),
  ).rejects.toThrow('never undoes');
  await apply('default');
  broken.add('charge');
  await submit({ payload: 'charge' });
  await lts.advance('1m');
  expect(effects).toEqual(['refund']);
});
