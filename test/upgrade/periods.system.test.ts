// System parts: none.
import { rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { startTestScheduler } from '../../services/embedded/test-scheduler.ts';
import { TestClock } from '../../shared/time/test-clock.ts';
import { billingWorker, type Bills } from './billing-worker.ts';
import { releasesWith, unpack } from './fixtures.ts';

it('an upgrade from 0.22.0 repeats no period, and lists those that its shifts have left out', async () => {
  const { folder, printed } = unpack('f7e2bae0', 'periods-sqlite');
  // 1 February and 1 March 2026 are Sundays, so the last run of `previous` was on 27 February.
  expect(printed).toEqual({ previous: [12, 12, 1], next: [11, 1], 'last-open': [11, 12, 1], edited: [12, 1, 2] });
  const bills: Bills = {};
  const scheduler = await startTestScheduler(
    { now: '2026-03-01T12:01:00Z', ...billingWorker(bills) },
    TestClock,
    folder,
  );
  onTestFinished(() => scheduler.close().then(() => rmSync(folder, { recursive: true })));
  const atTheEnd = { cron_expression: '0 9 L * *', data_period: { unit: 'MONTH', offset: 0 } } as const;
  await scheduler.client.schedules.update({ task_id: 'edited', node_group: 'g', ...atTheEnd });
  await scheduler.advance(new Date('2026-05-10T00:00:00Z'));
  expect(bills).toEqual({ previous: [3, 4], next: [2, 3], 'last-open': [2, 3], edited: [3, 4] });

  const { instances } = await scheduler.call('AdminService/ListInstances', { states: ['INSTANCE_STATE_MISSED'] });
  expect(instances.map(({ job, message }) => `${job?.task_id} ${message}`).toSorted()).toEqual([
    expect.stringMatching(/^next .*earlier release.*2025-12\)/),
    expect.stringMatching(/^previous .*earlier release.*2026-02\)/),
  ]);
  for (const task of Object.keys(bills))
    await scheduler.call('ScheduleService/BackfillSchedule', {
      task_id: task,
      node_group: 'g',
      time_from: Date.parse('2025-12-20'),
    });
  await scheduler.settle();
  expect(bills).toEqual({ previous: [3, 4, 2], next: [2, 3, 12], 'last-open': [2, 3], edited: [3, 4] });
});

// 0.22.0, the first release with periods, kept no record of them.
const releases = releasesWith('periods').slice(1);

it.each(releases)(
  'the periods of %s get one run each, also after an edit, a delete or a suspension',
  async (release) => {
    const { folder, printed } = unpack(release, 'periods-sqlite');
    const bills = printed as Bills;
    expect(bills).toMatchObject({ previous: [12, 1, 2], edited: [12, 1, 2], deleted: [12, 1, 2], suspended: [12, 2] });
    const scheduler = await startTestScheduler(
      { now: '2026-03-01T12:01:00Z', ...billingWorker(bills) },
      TestClock,
      folder,
    );
    onTestFinished(() => scheduler.close().then(() => rmSync(folder, { recursive: true })));
    // The run of 15 March would bill February again.
    const later = { node_group: 'g', cron_expression: '0 9 15 * *', time_zone: 'Europe/Berlin' };
    await scheduler.client.schedules.update({ task_id: 'edited', ...later });
    await scheduler.client.submit({ task_id: 'deleted', ...later, data_period: { unit: 'MONTH' } });
    await scheduler.advance(new Date('2026-05-20T00:00:00Z'));
    for (const task_id of Object.keys(bills))
      await scheduler.call('ScheduleService/BackfillSchedule', {
        task_id,
        node_group: 'g',
        time_from: Date.parse('2025-12-20'),
      });
    await scheduler.settle();
    expect(bills).toEqual({
      previous: [12, 1, 2, 3, 4],
      next: [11, 12, 1, 2, 3],
      'last-open': [11, 12, 1, 2, 3],
      edited: [12, 1, 2, 3, 4],
      deleted: [12, 1, 2, 3, 4],
      suspended: [12, 2, 3, 4, 1],
    });
  },
);
