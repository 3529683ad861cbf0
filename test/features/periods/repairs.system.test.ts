/** Different repairs of one failed night, one after the other, must pay each amount once. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RepairLocks } from '../../../services/job-tracker/core/history/repair-locks.ts';
import { derivedId } from '../../../shared/ids.ts';
import { type Payouts, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import {
  backfill,
  earlierWork,
  flow,
  type Job,
  night,
  onlyFailed,
  open,
  plain,
  shards,
  trigger,
  withdrawn,
} from '../../harness/played/nightly-payouts.ts';
import { timeOf } from '../../harness/played/office.ts';

describe('on the day of the failure', () => {
  it.each([{}, { scheduled_time: timeOf('01-01T00:01') }])('a second trigger %j runs', async (at) => {
    const [bank] = await night(plain, ['0']);
    await trigger(bank, at);
    await trigger(bank, at);
    expect(bank.paid).toEqual(['0', '0']);
  });

  it('the run of a half-done period is offered for a retry only while it is stored', async () => {
    const [bank, id] = await night(shards, ['1']);
    await bank.stage.during(bank.stage.client.schedules.suspend(task));
    expect(await earlierWork(bank)).toMatchObject([{ state: 'half_done', instance_id: id }]);
    await bank.stage.advance(240 * minuteMs);
    await bank.stage.purge();
    expect(await earlierWork(bank)).toMatchObject([{ state: 'half_done', instance_id: '' }]);
    expect((await backfill(bank)).warnings.join()).toMatch(/^(?!.*only-failed).*part of/);
    expect(bank.paid).toEqual(['0']);
  });
});

it.each([
  [onlyFailed, ['1']],
  [{ from_steps: ['s1'] }, ['1']],
  [{ from_steps: ['s0'] }, ['0', '1', 'mail']],
])('the retry %j of a leader that has succeeded with a failed step pays %j', async (how, paid) => {
  const [bank, id] = await night({ ...flow(true), followers: ['mail'] }, ['1']);
  expect([[...bank.paid], (await bank.retry(id, how)).paid]).toEqual([['0', 'mail'], paid]);
});

describe.each([
  ['shard', shards, '0'],
  ['step', flow(), 's0'],
])('a %s that is retried alone', (_, job, name) => {
  it('is not repeated by a backfill, and is shown before a trigger', async () => {
    const [bank, id] = await night(job, ['0', '1']);
    // The schedule now keeps the end of the run, as one without work.
    await bank.stage.purge();
    await bank.retry(await bank.part(id, name));
    await backfill(bank);
    expect([bank.paid, await earlierWork(bank)]).toMatchObject([['0'], [{ state: 'half_done' }]]);
  });

  it.each(Object.entries({ backfill, trigger }))('needs force after a %s', async (_name, repair) => {
    const [bank, id] = await night(job, ['0', '1']);
    await repair(bank);
    expect(await bank.refusalOf(await bank.part(id, name))).toContain('same period is SUCCEEDED');
  });
});

it('a step needs force alone once a retry of its run was cancelled, whose retry would not see it', async () => {
  const [bank, id] = await night(flow(), ['0']);
  const later = await withdrawn(bank, async () => (await bank.retry(id, onlyFailed)).id);
  expect(await bank.refusalOf(await bank.part(id, 's0'))).toContain(later);
});

it('a workflow does not repeat the work that a step has done alone before it failed again', async () => {
  const [bank, id] = await night({ workflow: { steps: [{ name: 's', job: shards }] } }, ['0', '1']);
  bank.broken.add('1');
  const alone = await bank.retry(await bank.part(id, 's'));
  expect(await bank.refusalOf(id, onlyFailed)).toContain(`lts job retry ${alone.id}`);
});

it.each(['0', '1'])('a shard that failed at %s keeps its checkpoint through a retry alone', async (broken) => {
  const [bank, id] = await night({ type: 'saving', sharding: { count: 1 } }, [broken]);
  bank.broken.add('1');
  await bank.retry(await bank.part(id, '0'), onlyFailed);
  bank.repair();
  await bank.retry(id, onlyFailed);
  expect(bank.paid).toEqual(['0', '1']);
});

describe('a half-done step in another group', () => {
  async function failedFar(): Promise<[Payouts, string, string]> {
    const [bank, id] = await night({ workflow: { steps: [{ name: 's', job: { ...shards, node_group: 'far' } }] } }, [
      '1',
    ]);
    const job = await bank.stage.during(bank.stage.client.get({ node_group: 'far', task_id: `${id}/s` }));
    return [bank, id, job.instance_id];
  }

  it('goes on alone only by the id that it has there', async () => {
    const [bank, id, there] = await failedFar();
    expect(await bank.refusalOf(await bank.part(id, 's'), onlyFailed)).toContain(there);
    expect((await bank.retry(there, { ...onlyFailed, node_group: 'far' })).paid).toEqual(['1']);
  });

  it('does not repeat a shard alone that a retry of its workflow has done', async () => {
    const [bank, id, parent] = await failedFar();
    const failed = await bank.stage.during(bank.stage.client.list({ node_group: 'far', parent, states: ['FAILED'] }));
    await bank.retry(id, onlyFailed);
    expect(await bank.refusalOf(failed.instances[0]?.instance_id ?? '', { node_group: 'far' })).toContain('SUCCEEDED');
  });
});

it.each(['DISCARD_LATER', 'SERIAL'] as const)('the run of tonight waits for a backfill with %s', async (strategy) => {
  const bank = await open({ type: 'day', blocking_policy: { strategy } });
  bank.slow.add('2090-12-28');
  await backfill(bank, 3);
  await bank.stage.advance(15 * minuteMs);
  expect(bank.paid).toEqual([28, 29, 30, 31].map((day) => `2090-12-${day}`));
});

it.each([shards, flow(), { type: 'saving' }])(
  'a full retry that is cancelled at once loses no work: %j',
  async (job) => {
    const [bank, id] = await night(job, ['1']);
    const mistake = await withdrawn(bank, async () => (await bank.retry(id, { from_start: true })).id);
    expect(await bank.refusalOf(mistake, onlyFailed)).toContain(`lts job retry ${id}`);
    const [first, second] = [await bank.retry(id, onlyFailed), await bank.retry(id, onlyFailed)];
    expect([bank.paid, second.id, await bank.stateOf(first.id)]).toEqual([['0', '1'], first.id, 'SUCCEEDED']);
  },
);

it.each<Job>([{}, { execution_timeout: 10_000 }, { sharding: { count: 1 } }])(
  'a backfill skips an at-most-once run that was stopped in its work: %j',
  async (job) => {
    const [bank, id] = await night({ type: 'shard', on_worker_loss: 'FAIL', ...job }, ['0'], 'slow');
    const { stage } = bank;
    if (!job.execution_timeout) await stage.during(stage.client.cancel({ node_group: 'a', instance_id: id }));
    await stage.advance(15 * minuteMs);
    expect([(await backfill(bank)).warnings.join(), bank.paid]).toEqual([expect.stringContaining('skipped'), ['0']]);
    expect((await bank.retry(id, onlyFailed)).warning).toContain('may have done its work');
  },
);

it('a backfill advises to finish a half-done run of an earlier backfill', async () => {
  const bank = await open(shards);
  bank.broken.add('1');
  await backfill(bank, 1);
  expect((await backfill(bank, 1)).warnings).toEqual([expect.stringContaining('lts job retry')]);
});

it('a retry by filter takes a failure whose repair was cancelled', async () => {
  const [bank] = await night(plain, ['0']);
  await withdrawn(bank, () => trigger(bank));
  await bank.stage.during(bank.stage.client.retry(task));
  await bank.stage.advance(minuteMs);
  expect(bank.paid).toEqual(['0']);
});

it('a backfill that is sent again with its id gets the same reply', async () => {
  const bank = await open({ type: 'day' });
  const id = derivedId('backfill', bank.stage.clock.now());
  const first = await backfill(bank, 2, id);
  expect([await backfill(bank, 2, id), bank.paid.length]).toEqual([first, 2]);
});

it('a trigger that is still live at the time of its own period is the only run of that period', async () => {
  const bank = await open(plain);
  await bank.stage.advance(2_000);
  bank.slow.add('0');
  await trigger(bank);
  await bank.stage.advance(15 * minuteMs);
  expect(bank.paid).toEqual(['0']);
});

it('the run of tonight does not end a backfill that waits for its retry', async () => {
  const bank = await open({ type: 'flaky', max_retry_times: 1, retry_policy: { delay: 5 * minuteMs } });
  await backfill(bank, 1);
  await bank.stage.advance(20 * minuteMs);
  expect(bank.paid).toEqual(['2090-12-30', '2090-12-31']);
});

describe('a trigger with its own payload', () => {
  it('as a sample starts no follower, and is named in the plan of the repair that runs its period', async () => {
    const [bank, id] = await night({ ...plain, followers: ['mail'] }, ['0']);
    await trigger(bank, { payload: 'sample', sample: true });
    expect(await bank.retry(id)).toMatchObject({ paid: ['0', 'mail'], warning: expect.stringContaining('the sample') });
  });

  it('counts for the period that it names', async () => {
    const [bank, id] = await night({ ...plain, followers: ['mail'] }, ['0']);
    await bank.stage.during(
      bank.stage.client.schedules.trigger({ ...task, payload: 'fixed', period: '2090-12-31', whole_period: true }),
    );
    await bank.stage.advance(minuteMs);
    expect(bank.paid).toEqual(['fixed', 'mail']);
    expect(await bank.refusalOf(id, onlyFailed)).toContain('same period is SUCCEEDED');
  });

  it('is not retried by a filter in place of the whole run', async () => {
    const [bank] = await night(plain, ['0']);
    bank.broken.add('sample');
    await trigger(bank, { payload: 'sample', sample: true });
    bank.repair();
    await bank.stage.during(bank.stage.client.retry(task));
    await bank.stage.advance(minuteMs);
    expect(bank.paid).toEqual(['0']);
  });

  it('does not repeat the period of a follower', async () => {
    const [bank] = await night({ ...plain, followers: ['mail'] }, []);
    await trigger(bank, { payload: 'late', whole_period: true });
    expect(bank.paid).toEqual(['0', 'mail', 'late']);
  });
});

it('an optional step needs force once a later run has done it', async () => {
  const [bank, id] = await night(flow(true), ['1']);
  await trigger(bank);
  expect(await bank.refusalOf(id, onlyFailed)).toContain('same period is SUCCEEDED');
});

it.each([shards, flow(), { type: 'batch' }, { type: 'durable' }, { type: 'hooked', sharding: { count: 1 } }])(
  'a retry fails if the retention deletes the work that it should keep: %j',
  async (job) => {
    const [bank, id] = await night(job, ['1']);
    const { stage } = bank;
    await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: true }));
    const late = await bank.retry(id, onlyFailed);
    await stage.advance(240 * minuteMs);
    await stage.purge();
    await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: false }));
    await stage.advance(minuteMs);
    await backfill(bank);
    expect([bank.paid, await bank.stateOf(late.id)]).toEqual([['0'], 'FAILED']);
    expect(await bank.refusalOf(late.id, onlyFailed)).toContain('retention');
    expect((await bank.retry(late.id, { from_start: true })).paid.toSorted()).toEqual(['0', '1']);
  },
);

it('a runner that has completed without seeing its cancel is repeated only by force', async () => {
  const [bank, id] = await night(plain, ['0'], 'slow');
  await bank.stage.advance(8.5 * minuteMs);
  await bank.stage.during(bank.stage.client.cancel({ node_group: 'a', instance_id: id }));
  await bank.stage.advance(minuteMs);
  await backfill(bank);
  expect([await bank.stateOf(id), bank.paid]).toEqual(['CANCELLED', ['0']]);
  expect(await bank.refusalOf(id)).toContain('its work is done');
});

it('a full retry that is cancelled halfway goes on only by force', async () => {
  const [bank, id] = await night(shards, ['0']);
  bank.slow.add('1');
  const mistake = await bank.retry(id, { from_start: true });
  await bank.stage.during(bank.stage.client.cancel({ node_group: 'a', instance_id: mistake.id }));
  await bank.stage.advance(15 * minuteMs);
  expect(await bank.refusalOf(mistake.id, onlyFailed)).toContain(id);
});

describe('the owners of two groups, which share no locks, repair a step at the same moment', () => {
  async function failedFar(job: Job, broken: string): Promise<[Payouts, string, string]> {
    const unlocked = vi.spyOn(RepairLocks.prototype, 'run').mockImplementation((_task, work) => work());
    onTestFinished(() => unlocked.mockRestore());
    const [bank, id] = await night({ workflow: { steps: [{ name: 's', job: { ...job, node_group: 'far' } }] } }, [
      broken,
    ]);
    const listed = bank.stage.client.list({ node_group: 'far', with_parts: true, states: ['FAILED'] });
    return [bank, id, (await bank.stage.during(listed)).instances[0]?.instance_id ?? ''];
  }

  it.each([{ type: 'saving' }, flow()])('by two retries: %j', async (job) => {
    const [bank, id, innermost] = await failedFar(job, '1');
    const { stage } = bank;
    const runs = [
      { node_group: 'a', instance_id: id },
      { node_group: 'far', instance_id: innermost },
    ];
    await stage.during(Promise.all(runs.map((run) => stage.client.retry({ ...run, ...onlyFailed }))));
    await stage.advance(minuteMs);
    expect(bank.paid).toEqual(['0', '1']);
    const again = await stage.during(stage.client.get(task));
    const hasFailed = again.state === 'INSTANCE_STATE_FAILED';
    const last = hasFailed ? (await bank.retry(again.instance_id, onlyFailed)).id : again.instance_id;
    expect([await bank.stateOf(last), bank.paid]).toEqual(['SUCCEEDED', ['0', '1']]);
  });

  it('by a retry and a backfill', async () => {
    const [bank, , there] = await failedFar(plain, '0');
    await Promise.allSettled([backfill(bank), bank.retry(there, { node_group: 'far' })]);
    expect(bank.paid).toEqual(['0']);
  });
});

it('a durable run with parts keeps its steps through a retry that is cancelled before it begins', async () => {
  const [bank, id] = await night({ type: 'durable' }, ['1']);
  await bank.retry(await withdrawn(bank, async () => (await bank.retry(id, onlyFailed)).id), onlyFailed);
  expect(bank.paid).toEqual(['0', '1']);
});

it('a backfill skips a run whose runner has outlasted its timeout', async () => {
  const [bank] = await night({ ...plain, execution_timeout: 10_000 }, ['0'], 'slow');
  await bank.stage.advance(15 * minuteMs);
  expect([(await backfill(bank)).warnings.join(), bank.paid]).toEqual([expect.stringContaining('skipped'), ['0']]);
});
