/** The state of a failure, as the command shows it and as retries obey it. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TaskTracker, durable, DoNotRetry } from '../../../services/task-tracker/index.ts';
import type { Instance } from '../../../services/job-client/index.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { sized } from '../../kit/sized.ts';

describe.each(sized(['sqlite'] as const, ['sqlite', 'postgres'] as const))('on %s', (store) => {
  const suite = new Suite();
  /** The error with which a task fails at present. */
  const errors = new Map<string, string>();
  const effects: string[] = [];
  let worker: TaskTracker;

  const work = (task: string, Failure: new (message: string) => Error): void => {
    const error = errors.get(task);
    if (error !== undefined) throw new Failure(error);
    effects.push(task);
  };
  const lts = (line: string, ...more: string[]): Promise<string> => suite.lts(...line.split(' '), ...more);
  const json = async <T>(line: string): Promise<T> => JSON.parse(await lts(`${line} -o json`)) as T;
  const stateOf = async ({ instance_id }: { instance_id: string }): Promise<string | undefined> =>
    (await suite.client.get({ instance_id })).failure_state?.replace('FAILURE_STATE_', '');
  const fail = (task: string, error: string, type = 'mail'): Promise<Instance> => {
    errors.set(task, error);
    return suite.run(task, { node_group: 'shop', type });
  };

  beforeAll(async () => {
    await suite.start(store);
    const slowRetry = { max_retry_times: 3, retry_policy: { delay: 3_600_000 } };
    worker = new TaskTracker({
      trackers: [suite.trackerAddress],
      nodeGroup: 'shop',
      dataDir: `${suite.folder}/shop`,
      runners: {
        mail: ({ job }) => work(job.taskId, DoNotRetry),
        letter: ({ job }) => work(job.taskId, DoNotRetry),
        sync: ({ job }) => work(job.taskId, Error),
        slow: () => new Promise((resolve) => setTimeout(resolve, 1_100)),
        order: durable(async ({ job, step, sleep }) => {
          await Promise.all(['a', 'b'].map((name) => step(name, () => work(job.taskId, Error), slowRetry)));
          await sleep('delivery', '7d');
          await step('refund', () => void effects.push('refund'));
        }),
      },
    });
    await worker.start();
  });
  afterAll(async () => {
    await worker.drain(0);
    await suite.stop();
  });

  it('counts a run and its failed retry as one open failure, which a later retry repairs', async () => {
    const first = await fail('twice', 'relay refused', 'letter');
    errors.set('twice', 'mailbox full');
    const second = await suite.retryFailed(first);
    const causes = (): Promise<object[]> => json('failure list --type letter');
    expect([await stateOf(first), await stateOf(second)]).toEqual([undefined, 'OPEN']);
    expect(await causes()).toMatchObject([
      { count: 1, open: 1 },
      { count: 1, open: 0 },
    ]);
    expect(await lts('failure dismiss', first.instance_id)).toContain('the retry has failed too');

    errors.delete('twice');
    await suite.retryFailed(second);
    expect([await stateOf(first), await stateOf(second)]).toEqual(['REPAIRED', 'REPAIRED']);
    expect(await causes()).toMatchObject([
      { repaired: 1, open: 0 },
      { repaired: 1, open: 0 },
    ]);
  });

  it('dismisses by run and by cause with an audited note, and a retry by filter leaves those out', async () => {
    const erased = await fail('erased', 'unknown customer');
    const bad = [await fail('bad-1', 'bad address'), await fail('bad-2', 'bad address')];
    const other = await fail('other', 'smtp down');
    await lts('job erase', erased.instance_id);
    const causes = await json<{ cause: string; message: string }[]>('failure list --type mail');
    const cause = causes.find(({ message }) => message.includes('bad address'))?.cause ?? '';
    const note = '客户已注销, see "ticket 7"';

    expect(await lts(`failure dismiss --group shop --cause ${cause} --dry-run`)).toContain('2 open failures would be');
    expect(await stateOf(bad[0] as Instance)).toBe('OPEN');
    expect(await lts(`failure dismiss --group shop --cause ${cause} --note`, note)).toContain(
      '2 open failures dismissed',
    );
    expect(await lts('failure dismiss', erased.instance_id)).toContain('1 open failure dismissed');
    expect(await lts('failure dismiss', erased.instance_id)).toContain('the failure is dismissed');
    expect(await lts('job get', bad[1]?.instance_id ?? '')).toContain(note);
    expect(await lts('audit list -o json')).toContain('客户已注销');
    const open = await suite.client.list({ node_group: 'shop', type: 'mail', failure_state: 'OPEN' });
    expect(open.instances.map(({ instance_id: id }) => id)).toEqual([other.instance_id]);

    for (const task of ['bad-1', 'bad-2', 'other']) errors.delete(task);
    expect(await lts('job retry --group shop --type mail')).toContain('3 dismissed failures were left out');
    await eventually(async () => (await stateOf(other)) === 'REPAIRED');
    await suite.retryFailed(bad[0] as Instance);
    expect(effects.filter((task) => /^(bad|other)/.test(task))).toEqual(['other', 'bad-1']);
    expect(await Promise.all(bad.map(stateOf))).toEqual(['REPAIRED', 'DISMISSED']);
  });

  it('takes a later success of a schedule as a repair, but not for a data period', async () => {
    const trigger = async (task: string, at: string): Promise<Instance> => {
      const order = { node_group: 'shop', task_id: task, scheduled_time: Date.parse(at) };
      return suite.ended((await suite.client.schedules.trigger(order)).instance_id);
    };
    const schedule = { node_group: 'shop', type: 'letter', cron_expression: '@never', time_zone: 'UTC' };
    await suite.submit('cache', schedule);
    await suite.submit('bill', { ...schedule, data_period: { unit: 'MONTH' } });
    errors.set('cache', 'down').set('bill', 'down');
    const [cache, bill] = [await trigger('cache', '2020-02-01'), await trigger('bill', '2020-02-01')];
    errors.clear();
    await trigger('cache', '2020-01-01');
    expect(await stateOf(cache)).toBe('OPEN');
    await Promise.all([trigger('cache', '2020-03-01'), trigger('bill', '2020-03-01')]);
    expect([await stateOf(cache), await stateOf(bill)]).toEqual(['REPAIRED', 'OPEN']);
    expect((await suite.client.get(cache)).repaired).toBe(false);

    // A period and its failure have one state, whichever of them is dismissed.
    errors.set('bill', 'down');
    const march = await trigger('bill', '2020-04-01');
    const openPeriods = async (): Promise<string> =>
      (await suite.client.schedules.get({ node_group: 'shop', task_id: 'bill' })).open_periods.join();
    await eventually(async () => (await lts('problem list'), await openPeriods()) === '2020-01,2020-03');
    await lts('failure dismiss', bill.instance_id);
    expect(await openPeriods()).toBe('2020-03');
    await lts('schedule dismiss --group shop --task-id bill --period 2020-03 --note waived');
    expect((await suite.client.get(march)).dismissal?.note).toBe('waived');
  });

  describe('a schedule without a data period', () => {
    const schedule = { node_group: 'shop', type: 'letter', cron_expression: '@never' };
    const trigger = async (task_id: string, more: object = {}): Promise<Instance> =>
      suite.ended((await suite.client.schedules.trigger({ node_group: 'shop', task_id, ...more })).instance_id);
    const failOnce = async (task: string): Promise<Instance> => {
      await suite.submit(task, schedule);
      errors.set(task, 'down');
      const failed = await trigger(task, { scheduled_time: Date.parse('2020-01-01') });
      errors.delete(task);
      return failed;
    };

    it('is not repaired by a manual run for one customer, but by one for all', async () => {
      const failed = await failOnce('nightly');
      await trigger('nightly', { ext_params: { customer: '北京云科' } });
      expect(await stateOf(failed)).toBe('OPEN');
      await trigger('nightly');
      expect(await stateOf(failed)).toBe('REPAIRED');
    });

    it('has its repaired failures skipped and named by a filter, unless that asks for them', async () => {
      await failOnce('recovered');
      await trigger('recovered');
      const runs = (): number => effects.filter((task) => task === 'recovered').length;
      const retry = 'job retry --group shop --task-id recovered';
      expect(await lts(retry)).toContain('its schedule has succeeded since');
      expect((await suite.client.list({ node_group: 'shop', task_id: 'recovered' })).instances).toHaveLength(2);
      await lts(`${retry} --no-skip-repaired`);
      await eventually(() => runs() === 2);
    });

    it('is repaired also if 130 others have recovered since', async () => {
      const tasks = Array.from({ length: 131 }, (_, at) => `feed-${at}`);
      await Promise.all(tasks.map(async (task) => (await failOnce(task), trigger(task))));
      const { instances } = await suite.client.list({ node_group: 'shop', failure_state: 'OPEN', page_size: 1_000 });
      expect(instances.filter(({ job }) => tasks.includes(job?.task_id ?? ''))).toEqual([]);
    });
  });

  it('runs the jobs and steps in a backoff now, and leaves delayed and sleeping runs alone', async () => {
    errors.set('sync-1', '503').set('sync-2', '503').set('order-1', '503');
    const retried = { node_group: 'shop', type: 'sync', max_retry_times: 3, retry_policy: { delay: 3_600_000 } };
    const ids = await Promise.all(['sync-1', 'sync-2'].map((task) => suite.submit(task, retried)));
    await suite.submit('delayed', { ...retried, trigger_time: Date.now() + 3_600_000 });
    const orders = await Promise.all(
      ['order-1', 'order-2'].map((task) => suite.submit(task, { node_group: 'shop', type: 'order' })),
    );
    const inBackoff = async (): Promise<Instance[]> => (await suite.client.list({ in_backoff: true })).instances;
    const sleeps = async (id = ''): Promise<boolean> =>
      (await suite.client.get({ instance_id: id })).message === 'waits at delivery';
    await eventually(async () => (await inBackoff()).length === 3 && (await sleeps(orders[1])));
    expect((await inBackoff()).map(({ message }) => message.includes('503'))).toEqual([true, true, true]);
    expect(await json('queue list --group shop')).toMatchObject([{ in_backoff: 3 }]);
    expect(await lts('job list --in-backoff')).toMatch(/sync-1 .* retrying/);

    errors.clear();
    effects.length = 0;
    expect(await lts('job run-now --group shop --type sync')).toContain('2 jobs in a backoff were moved');
    await Promise.all(ids.map((id) => suite.ended(id)));
    expect(await lts('job run-now --group shop --in-backoff')).toContain('1 job in a backoff was moved');
    await eventually(() => sleeps(orders[0]));
    expect(await lts('job run-now --group shop --in-backoff')).toContain('0 jobs');
    expect(effects.toSorted()).toEqual(['order-1', 'order-1', 'sync-1', 'sync-2']);
  });

  it('lists the runs that took at least a duration, and shows it', async () => {
    await suite.run('slow', { node_group: 'shop', type: 'slow' });
    expect(await lts('job list --type slow --min-duration 1s')).toMatch(/duration.*\n.* slow .* [\d.]+ ?(s|min)/);
    expect(await json('job list --type slow --min-duration 1h')).toEqual([]);
    expect(await lts('job list --type slow -o csv')).not.toContain('duration');
  });
});
