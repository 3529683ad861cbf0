/** A run that succeeds more than the retention after its submit must end, and start each follower once. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ScheduleControl } from '../../../services/job-tracker/features/schedules/edits/schedule-control.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { Payouts } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { Office, timeOf } from '../../harness/played/office.ts';

let office: Office;
beforeEach(async () => {
  office = await Office.open();
  await office.submit({ task_id: 'mail', cron_expression: '@never' });
  await office.submit({ cron_expression: '@never', followers: ['mail'] });
});
afterEach(async () => {
  vi.restoreAllMocks();
  await office.stage.close();
});

const effects = (): string[] => office.bills.map(({ task }) => task);

async function leadLate(followers: string[]): Promise<void> {
  await office.submit({ task_id: 'load', time_zone: '', trigger_time: timeOf('01-02'), followers });
  await office.until('01-02T00:10');
}

it('a job that has waited for longer than the retention starts its chain, and ends', async () => {
  await leadLate(['bill']);
  await office.stage.restartTracker();
  await office.until('01-02T00:20');
  const { instances } = await office.call('AdminService/ListInstances', { node_group: 'g' });
  expect(instances.map(({ state }) => state)).toEqual(Array(3).fill('INSTANCE_STATE_SUCCEEDED'));
  expect(effects()).toEqual(['load', 'bill', 'mail']);
});

it('a result that comes again finds the follower that it has started', async () => {
  await office.submit({ task_id: 'report', cron_expression: '@never' });
  const { trigger } = Object.getOwnPropertyDescriptors(ScheduleControl.prototype);
  let refusals = 0;
  vi.spyOn(ScheduleControl.prototype, 'trigger').mockImplementation(function (this: ScheduleControl, order) {
    if (order.taskId === 'report' && refusals++ === 0) throw new LtsError('STORE_FAILED', 'the store is away');
    return (trigger.value as ScheduleControl['trigger']).call(this, order);
  });
  await leadLate(['mail', 'report']);
  expect(refusals).toBeGreaterThan(1);
  expect(effects().toSorted()).toEqual(['load', 'mail', 'report']);
});

it('a leader that runs again after a loss finds its follower behind many later runs', async () => {
  const bank = await Payouts.start();
  const { stage } = bank;
  const mail = { task_id: 'mail', node_group: 'a' };
  const worker = await bank.startWorker(['loads']);
  await stage.during(stage.client.submit({ ...mail, type: 'pay', payload: 'mail', cron_expression: '@never' }));
  await stage.during(stage.client.submit({ ...mail, task_id: 'report', type: 'report', cron_expression: '@never' }));
  await bank.startWorker();
  const { trigger } = Object.getOwnPropertyDescriptors(ScheduleControl.prototype);
  let refuse!: (error: Error) => void;
  const away = vi.spyOn(ScheduleControl.prototype, 'trigger').mockImplementation(function (
    this: ScheduleControl,
    order,
  ) {
    if (order.taskId === 'report') return new Promise((_, reject) => (refuse = reject));
    return (trigger.value as ScheduleControl['trigger']).call(this, order);
  });
  const leader = { type: 'pay', payload: 'load', placement: { tags: ['loads'] }, followers: ['mail', 'report'] };
  await bank.run({ ...leader, delay: '3h' });
  await stage.advance(180 * minuteMs);
  await stage.kill(worker, async () => refuse(new LtsError('STORE_FAILED', 'the store is away')));
  away.mockRestore();
  const others = Array.from({ length: 101 }, () => stage.client.schedules.trigger({ ...mail, payload: 'other' }));
  await stage.during(Promise.all(others));
  await stage.advance(minuteMs);
  await bank.startWorker(['loads']);
  await stage.advance(minuteMs);
  expect(bank.paid.filter((name) => name !== 'other')).toEqual(['load', 'mail', 'load']);
});
