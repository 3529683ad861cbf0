/** A run that succeeds more than the retention after its submit must end, and start each follower once. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ScheduleControl } from '../../../services/job-tracker/manage/schedule-control.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { Office, timeOf } from './office.js';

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
