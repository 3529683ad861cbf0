// System parts: none.
import { expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import { newId } from '../../../shared/ids.ts';
import { played } from '../../kit/played.ts';
import { Payouts, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';

/** Submits one task for each name, one after the other, and lets all fail. */
async function failed(...names: string[]): Promise<{ bank: Payouts; ids: string[] }> {
  const bank = await Payouts.start();
  await bank.startWorker();
  const ids: string[] = [];
  for (const name of names) {
    bank.broken.add(name);
    ids.push(await bank.run({ type: 'pay', payload: name }));
  }
  bank.repair();
  return { bank, ids };
}

async function retryAll({ stage }: Payouts): Promise<string[]> {
  const { jobs } = await stage.during(stage.client.retry(task));
  await stage.advance(minuteMs);
  return jobs.map(({ new_instance_id: id }) => id);
}

async function pause({ stage }: Payouts, paused: boolean): Promise<void> {
  await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused }));
}

it.each(['id', 'filter'])('a failure runs again by %s after its retry was cancelled, and only once', async (by) => {
  const { bank, ids } = await failed('ada');
  const retry = async (): Promise<string> =>
    (by === 'id' ? (await bank.retry(ids[0] ?? '')).id : (await retryAll(bank))[0]) ?? '';
  await pause(bank, true);
  await bank.stage.during(bank.stage.client.cancel({ node_group: 'a', instance_id: await retry() }));
  await pause(bank, false);
  await retry();
  await retry();
  expect(bank.paid).toEqual(['ada']);
});

it('all failures of one task id run again, oldest first, also while the group is paused', async () => {
  const { bank } = await failed('ada', 'bob', 'eve');
  await pause(bank, true);
  expect(await retryAll(bank)).toHaveLength(3);
  await pause(bank, false);
  await retryAll(bank);
  expect(bank.paid).toEqual(['ada', 'bob', 'eve']);
});

it('a filter leaves out a failure whose task has run again with the same payload', async () => {
  const { bank } = await failed('ada', 'bob');
  await bank.run({ type: 'pay', payload: 'ada' });
  await retryAll(bank);
  expect(bank.paid).toEqual(['ada']);
  await bank.stage.during(bank.stage.client.retry({ ...task, skip_repaired: false }));
  await bank.stage.advance(minuteMs);
  expect(bank.paid).toEqual(['ada', 'bob']);
});

it('a filter names a failure that a later job of its task may have corrected, and its id runs it', async () => {
  const { bank, ids } = await failed('ada');
  await bank.run({ type: 'pay', payload: 'adam' });
  const { jobs, warnings } = await bank.stage.during(bank.stage.client.retry(task));
  expect([jobs, warnings]).toEqual([[], [expect.stringContaining(`lts job retry ${ids[0]}`)]]);
  expect((await bank.retry(ids[0] ?? '')).paid).toEqual(['ada']);
});

it('failed workflows of one task id with different steps all run again', async () => {
  const { bank } = await failed();
  for (const name of ['ada', 'bob']) {
    bank.broken.add(name);
    await bank.run({ workflow: { steps: [{ name: 'pay', job: { type: 'pay', payload: name } }] } });
  }
  bank.repair();
  await retryAll(bank);
  expect(bank.paid).toEqual(['ada', 'bob']);
});

it('a retry does not keep a waiting job from being replaced', async () => {
  const { bank, ids } = await failed('ada');
  const debounced = { type: 'pay', delay: '10m', replace_on_exist: true };
  await bank.run({ ...debounced, payload: 'wrong' });
  await bank.retry(ids[0] ?? '');
  await bank.run({ ...debounced, payload: 'right' });
  await bank.stage.advance(20 * minuteMs);
  expect(bank.paid).toEqual(['right']);
});

it('a retry is ignored while the same work waits', async () => {
  const { bank, ids } = await failed('ada');
  await bank.run({ type: 'pay', payload: 'ada', delay: '10m' });
  await bank.retry(ids[0] ?? '');
  await bank.stage.advance(20 * minuteMs);
  expect(bank.paid).toEqual(['ada']);
});

it('a second correction of the same run is refused, and names the run to correct', async () => {
  const { bank, ids } = await failed('ada');
  const [id = ''] = ids;
  bank.broken.add('ad');
  const first = await bank.retry(id, { payload: 'ad' });
  await expect(bank.retry(id, { payload: 'adam' })).rejects.toThrow(`has already been retried as ${first.id}`);
  expect((await bank.retry(id, { payload: 'ad' })).id).toBe(first.id);
  expect((await bank.retry(first.id, { payload: 'adam' })).paid).toEqual(['adam']);
});

it('the audit has no record of a call that has started nothing', async () => {
  const lts = await played({ workers: { a: () => undefined } });
  const { instance_id } = await lts.client.run({ ...task, task_id: 'single' });
  await lts.client.submit({ ...task, cron_expression: '0 3 * * *' });
  const [trigger, backfill] = [newId(+lts.now), newId(+lts.now)];
  for (let calls = 0; calls < 2; calls++) {
    await lts.client.retry({ instance_id });
    await lts.client.schedules.trigger({ ...task, instance_id: trigger });
    await lts.client.schedules.backfill({ ...task, instance_id: backfill, time_from: +lts.now - 3e8, again: true });
  }
  const { entries } = await (lts as PlayedScheduler).call('AdminService/ListAudit', {});
  const methods = entries.map(({ method }) => method).filter((method) => !method.startsWith('Submit'));
  expect(methods.toSorted()).toEqual(['BackfillSchedule', 'RetryJobs', 'TriggerSchedule']);
});
