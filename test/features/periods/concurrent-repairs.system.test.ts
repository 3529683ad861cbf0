/** Two requests that repair the same failure at the same moment must do its work once. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { Payouts } from '../../harness/played/payouts.ts';
import { Office, timeOf } from '../../harness/played/office.ts';
import { minuteMs } from '../../harness/played/stage.ts';

type Repair = (office: Office, failedId: string) => Promise<unknown>;

const group = { node_group: 'g' };
const repairs: Record<string, Repair> = {
  'a retry': (office, id) => office.call('JobService/RetryJobs', { ...group, instance_id: id }),
  'a bulk retry': (office) => office.call('JobService/RetryJobs', { ...group, states: ['INSTANCE_STATE_FAILED'] }),
  'a backfill': (office) => office.backfill('01-02'),
  'a trigger': (office) => office.call('ScheduleService/TriggerSchedule', { ...group, task_id: 'bill' }),
};
const names = Object.keys(repairs);

/** Lets the run for 1 January fail late on the next day. Returns its id shortly after midnight. */
async function failedNight(): Promise<[Office, string]> {
  const office = await Office.open();
  onTestFinished(() => office.stage.close());
  await office.until('01-02');
  await office.submit({ cron_expression: '30 23 * * *', data_period: { unit: 'DAY' } });
  office.failing.add('bill');
  await office.until('01-03T00:10');
  office.failing.clear();
  const { instances } = await office.call('AdminService/ListInstances', group);
  return [office, instances[0]?.instance_id ?? ''];
}

describe.each(names)('a failed period runs once after %s', (first) => {
  it.each(names)('and %s', async (second) => {
    const [office, id] = await failedNight();
    await Promise.allSettled([first, second].map(async (name) => repairs[name]?.(office, id)));
    await office.until('01-04');
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-02']);
  });

  it('and the success of a leader', async () => {
    const [office, id] = await failedNight();
    const period = { from: timeOf('01-01'), until: timeOf('01-02') };
    let succeed!: () => void;
    const load = (): Promise<void> => new Promise((resolve) => (succeed = resolve));
    await office.stage.startWorker('g', () => ({ tags: ['loads'], runners: { load } }));
    const leader = { task_id: 'load', type: 'load', time_zone: '', placement: { tags: ['loads'] } };
    await office.submit({ ...leader, data_period: period, followers: ['bill'] });
    succeed();
    await Promise.allSettled([repairs[first]?.(office, id)]);
    await office.until('01-04');
    expect(office.billed()).toEqual(['2091-01-01', '2091-01-02']);
  });
});

describe.each([false, true])('a failed part runs once if it is retried alone (first: %s)', (isFirst) => {
  const steps = [{ name: 'b', job: { type: 'pay', payload: 'b' } }];

  it.each<[string, Partial<JobInput>]>([
    ['its run', { type: 'batch' }],
    ['its workflow', { workflow: { steps } }],
    ['its held workflow', { workflow: { steps, on_failure: 'HOLD' } }],
  ])('and with %s', async (_, job) => {
    const bank = await Payouts.start(() => ({
      batch: async ({ addParts }) => {
        await addParts([{ name: 'b', type: 'pay', payload: 'b' }]);
      },
    }));
    const { client } = bank.stage;
    bank.broken.add('b');
    await bank.startWorker();
    const run = { node_group: 'a', instance_id: await bank.run(job) };
    const part = { ...run, instance_id: await bank.part(run.instance_id, 'b') };
    bank.repair();
    const calls: (() => Promise<unknown>)[] = [
      () => client.retry(part),
      () =>
        job.workflow?.on_failure ? client.workflows.retryStep(run, 'b') : client.retry({ ...run, only_failed: true }),
    ];
    await bank.stage.during(Promise.allSettled((isFirst ? calls : calls.toReversed()).map((call) => call())));
    await bank.stage.advance(minuteMs);
    expect(bank.paid).toEqual(['b']);
  });
});
