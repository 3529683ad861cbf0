/** Retries of runs whose work is done in part, elsewhere or perhaps. */
import { describe, expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { durable, type NamedPart } from '../../../services/task-tracker/index.ts';
import { Payouts, type RunnersOf, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';

type Job = Partial<JobInput>;

const onlyFailed = { only_failed: true };
const forced = { only_failed: true, force: true };
const atMostOnce = { on_worker_loss: 'FAIL' } as const;
const yearly = { cron_expression: '0 3 1 6 *' };
const parts: NamedPart[] = ['a', 'b'].map((name) => ({ name, type: 'pay', payload: name }));
const flow = (job: Job, name = 's'): Job => ({ workflow: { steps: [{ name, job }] } });

const runners: RunnersOf = (pay) => ({
  batch: async ({ addParts }) => {
    await pay('fund');
    await addParts(parts);
  },
  sharded: {
    before: ({ signal }) => pay('before').then(() => signal.throwIfAborted()),
    run: ({ shard }) => pay(shard?.parameter || `${shard?.index}/${shard?.count}`),
    after: async ({ signal }, { failed }) => {
      if (failed > 0) throw new Error('a shard failed');
      await pay('after');
      signal.throwIfAborted();
    },
  },
  shards: ({ shard }) => pay(`${shard?.index}/${shard?.count}`),
  fees: {
    run: () => undefined,
    after: async ({ addParts }) => {
      await pay('after');
      await addParts(parts);
    },
  },
  cheque: durable(async ({ runParts, step }) => {
    for await (const { name, succeeded } of (await runParts('pay', parts)).results())
      if (!succeeded) await step(`cheque ${name}`, () => pay(`cheque ${name}`));
    await step('notify', ({ signal }) => pay('notify').then(() => signal.throwIfAborted()));
  }),
  chequeInStep: durable(async ({ runParts, step }) => {
    if (await step('wait', async () => (await runParts('pay', parts)).failed))
      await step('cheque', () => pay('cheque b'));
    await step('notify', () => pay('notify'));
  }),
  chequeAsPart: durable(async ({ addParts, runParts }) => {
    if ((await runParts('pay', parts)).failed > 0)
      await addParts([{ name: 'cheque', type: 'pay', payload: 'cheque b' }]);
    await addParts([{ name: 'notify', type: 'pay', payload: 'notify' }]);
  }),
  checkInStep: durable(async ({ runParts, step }) => {
    await step('wait', async () => (await runParts('pay', parts)).failed > 0 && Promise.reject(new Error()), {
      retries: 0,
    });
  }),
  tolerant: durable(async ({ runParts, step }) => {
    await step('fund', () => pay('fund'));
    return (await runParts('pay', parts)).failed;
  }),
  wire: durable(({ step, job }) => {
    const work = (): Promise<void> => pay('wire').then(() => Promise.reject(new Error('no reply')));
    return step('wire', work, { delay: '1s', ...(job.text() && { retries: Number(job.text()) }) });
  }),
});

/** Runs a job to its end while some payments fail, and repairs these. */
async function failed(job: Job, ...broken: string[]): Promise<[Payouts, string]> {
  const bank = await Payouts.start(runners);
  for (const name of broken) bank.broken.add(name);
  await bank.startWorker();
  const id = await bank.run(job);
  bank.repair();
  return [bank, id];
}

describe('a part whose failure a durable run has gone on from', () => {
  it.each<Job>([{ type: 'cheque' }, { type: 'chequeInStep' }, { type: 'chequeAsPart' }, flow({ type: 'cheque' })])(
    'does not run again unasked: %j',
    async (job) => {
      const [bank, id] = await failed(job, 'b', 'notify');
      expect(bank.paid).toEqual(['a', 'cheque b']);
      expect(await bank.refusalOf(id, onlyFailed)).toContain('failed parts');
    },
  );

  it('runs again by force, and the run ends', async () => {
    const [bank, id] = await failed({ type: 'cheque' }, 'b', 'notify');
    const again = await bank.retry(id, forced);
    expect([again.paid, await bank.stateOf(again.id)]).toEqual([['b', 'notify'], 'SUCCEEDED']);
  });

  it('does not repeat the steps of a run that has succeeded', async () => {
    const [bank, id] = await failed({ type: 'tolerant' }, 'b');
    expect(await bank.refusalOf(id, onlyFailed)).toContain('steps would all run again');
  });

  it('runs again if the step that has seen the failure has failed', async () => {
    const [bank, id] = await failed({ type: 'checkInStep' }, 'b');
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['b']);
  });
});

describe('after an edit of its schedule, the retry of failed shards', () => {
  const currencies = { parameters: ['EUR', 'GBP'] };

  it.each([
    [{ count: 2 }, { count: 3 }, '1/2', '1/2'],
    [currencies, { parameters: ['EUR', 'GBP', 'CHF'] }, 'GBP', 'GBP'],
    [currencies, { parameters: ['GBP', 'EUR'] }, 'GBP', 'GBP'],
    [currencies, { parameters: ['EUR', 'CHF'] }, 'GBP', 'CHF'],
  ])('repeats no other: %j to %j', async (sharding, edited, broken, paid) => {
    const [bank, id] = await failed({ ...yearly, type: 'sharded', sharding }, broken);
    await bank.stage.during(bank.stage.client.schedules.update({ ...task, sharding: edited }));
    const again = await bank.retry(id, onlyFailed);
    expect([again.paid, await bank.stateOf(again.id)]).toEqual([[paid, 'after'], 'SUCCEEDED']);
  });

  it.each([
    ['all of it runs again', '1/2', { from_start: true }],
    ['it has no shard', 'before', onlyFailed],
  ])('has the new shards if %s', async (_, broken, how) => {
    const [bank, id] = await failed({ ...yearly, type: 'sharded', sharding: { count: 2 } }, broken);
    await bank.stage.during(bank.stage.client.schedules.update({ ...task, sharding: { count: 3 } }));
    expect((await bank.retry(id, how)).paid.toSorted()).toEqual(['0/3', '1/3', '2/3', 'after', 'before']);
  });

  const two = { type: 'shards', sharding: { count: 2 } };
  it.each<[Job, Job]>([
    [two, { type: 'shards' }],
    [two, { type: 'shards', sharding: { broadcast: true } }],
    [two, { ...two, type: 'sharded' }],
    [flow(two), flow({ ...two, sharding: { count: 3 } })],
  ])('is refused if it cannot keep the others: %j to %j', async (job, edited) => {
    const [bank, id] = await failed({ ...yearly, ...job }, '1/2');
    await bank.stage.during(bank.stage.client.submit({ ...task, ...yearly, ...edited, replace_on_exist: true }));
    expect(await bank.refusalOf(id, onlyFailed)).toContain('edit');
  });
});

describe('a failed part that its run has repeated', () => {
  const payB = { type: 'pay', payload: 'b' };

  it.each<[string, Job, string, string[]]>([
    ['a part', { type: 'batch' }, 'b', ['b']],
    ['a shard', { type: 'shards', sharding: { count: 2 } }, '1/2', ['1']],
    ['a step', flow(payB), 'b', ['s']],
    ['a part of an inner step', flow(flow({ type: 'batch' }, 'inner')), 'b', ['s', 'inner', 'b']],
  ])('runs alone only by force: %s', async (_, job, broken, path) => {
    const [bank, id] = await failed(job, broken);
    const again = await bank.retry(id, onlyFailed);
    const old = await bank.part(id, ...path);
    expect(await bank.refusalOf(old)).toContain(await bank.part(again.id, ...path));
    expect((await bank.retry(old, { force: true })).paid).toEqual([broken]);
  });

  it('leaves the retry to the newest failure, which its run then takes over', async () => {
    const [bank, id] = await failed({ type: 'batch' }, 'b');
    bank.broken.add('b');
    const second = await bank.retry(id, onlyFailed);
    bank.repair();
    const newest = await bank.part(second.id, 'b');
    expect(await bank.refusalOf(await bank.part(id, 'b'))).toContain(newest);
    expect((await bank.retry(newest)).paid).toEqual(['b']);
    expect((await bank.retry(second.id, onlyFailed)).paid).toEqual(['fund']);
  });

  it('does not run alone while the new run has yet to add it', async () => {
    const [bank, id] = await failed({ type: 'batch' }, 'b');
    bank.slow.add('fund');
    const again = await bank.retry(id, onlyFailed);
    expect(await bank.refusalOf(await bank.part(id, 'b'))).toContain(again.id);
  });

  it('does not run alone after a retry of the step in its workflow', async () => {
    const steps = [{ name: 's', job: payB }];
    const [bank, id] = await failed({ workflow: { steps, on_failure: 'HOLD' } }, 'b');
    await bank.stage.during(bank.stage.client.workflows.retryStep({ instance_id: id, node_group: 'a' }, 's'));
    await bank.stage.advance(minuteMs);
    expect(await bank.refusalOf(await bank.part(id, 's'))).toContain(await bank.part(id, 's@2'));
  });

  it('does not run alone in another group', async () => {
    const bank = await Payouts.start();
    bank.broken.add('b');
    await bank.startWorker();
    await bank.startWorker([], 'far');
    const id = await bank.run(flow({ ...payB, node_group: 'far' }));
    const old = await bank.stage.during(bank.stage.client.get({ node_group: 'far', task_id: `${id}/s` }));
    bank.repair();
    const again = await bank.retry(id, onlyFailed);
    expect(again.paid).toEqual(['b']);
    expect(await bank.refusalOf(old.instance_id, { node_group: 'far' })).toContain(await bank.part(again.id, 's'));
  });
});

describe('work whose success is reported after its loss', () => {
  const onBank = { ...atMostOnce, placement: { tags: ['bank'] } };
  const payB = { ...onBank, type: 'pay', payload: 'b' };
  const shards = { ...onBank, type: 'shards', sharding: { count: 2 } };

  async function lost(job: Job, slow: string, path: string[], isReported = true): Promise<[Payouts, string]> {
    const bank = await Payouts.start(runners);
    bank.slow.add(slow);
    await bank.startWorker();
    const id = await bank.run(job);
    const frozen = await bank.startWorker(['bank']);
    await bank.stage.advance(minuteMs);
    await bank.stage.kill(frozen);
    if (isReported) await bank.reportLate(frozen, await bank.part(id, ...path));
    bank.repair();
    await bank.startWorker(['bank']);
    await bank.stage.advance(minuteMs);
    return [bank, id];
  }

  it.each<[string, Job, string, string[]]>([
    ['a job', payB, 'b', []],
    ['a shard', shards, '1/2', ['1']],
    ['a step', flow(payB), 'b', ['s']],
    ['a shard of a step', flow(shards), '1/2', ['s', '1']],
  ])('runs again only by force: %s', async (_, job, slow, path) => {
    const [bank, id] = await lost(job, slow, path);
    expect(await bank.refusalOf(await bank.part(id, ...path))).toContain('reported success');
    expect(await bank.refusalOf(id, onlyFailed)).toContain('reported success');
    expect((await bank.retry(id, forced)).paid).toEqual([slow]);
  });

  it.each([false, true])('is rejected by a filter (dry run: %s)', async (isDry) => {
    const [{ stage, paid }] = await lost(payB, 'b', []);
    const { jobs } = await stage.during(stage.client.retry({ node_group: 'a', states: ['LOST'], dry_run: isDry }));
    await stage.advance(minuteMs);
    expect([paid, jobs]).toMatchObject([['b'], [{ outcome: 'RETRY_OUTCOME_REJECTED', reason: 'NOT_CHANGEABLE' }]]);
  });

  it('needs no force without that report', async () => {
    const [bank, id] = await lost(payB, 'b', [], false);
    expect((await bank.retry(id)).paid).toEqual(['b']);
  });
});

describe('an at-most-once run with shards that gets no attempt after the stop of its worker', () => {
  async function stopped(how: 'kill' | 'abort', end: string, slow: string, type: string): Promise<[Payouts, string]> {
    const bank = await Payouts.start(runners);
    const { stage } = bank;
    bank.slow.add(slow);
    const first = await bank.startWorker();
    const id = await bank.run({ ...yearly, ...atMostOnce, type, sharding: { count: 2 } });
    if (end === 'delete') await stage.during(stage.client.schedules.delete(task));
    await stage[how](first);
    if (end === 'cancel') await stage.during(stage.client.cancel({ instance_id: id, node_group: 'a' }));
    bank.repair();
    await bank.startWorker();
    await stage.advance(minuteMs);
    return [bank, id];
  }

  describe.each(['delete', 'cancel'])('by a %s', (end) => {
    it.each([
      ['kill', 'before'],
      ['abort', 'before'],
      ['kill', 'after'],
      ['abort', 'after'],
    ] as const)('calls the hook again only by force: %s in %s', async (how, hook) => {
      const [bank, id] = await stopped(how, end, hook, 'sharded');
      expect(await bank.refusalOf(id, onlyFailed)).toContain('hook');
      expect((await bank.retry(id, forced)).paid[0]).toBe(hook);
    });

    it.each([
      ['sharded', ['1/2', 'after']],
      ['shards', ['1/2']],
    ])('needs no force if it only waited for its shards: %s', async (type, paid) => {
      const [bank, id] = await stopped('kill', end, '1/2', type);
      expect((await bank.retry(id, onlyFailed)).paid).toEqual(paid);
    });
  });
});

it.each<[Job, number]>([
  [atMostOnce, 1],
  [{ ...atMostOnce, payload: '2' }, 3],
  [{ ...atMostOnce, max_retry_times: 1 }, 4],
  [{}, 4],
])('a durable step of %j that pays and throws runs %i times', async (job, times) => {
  const [bank, id] = await failed({ ...job, type: 'wire' });
  expect([bank.paid.length, await bank.stateOf(id)]).toEqual([times, 'FAILED']);
});

describe('the retry of the failed work of an at-most-once run warns', () => {
  it.each<[Job, string, RegExp]>([
    [{ ...atMostOnce, type: 'batch' }, 'fund', /runner is called again/],
    [{ ...atMostOnce, type: 'fees', sharding: { count: 2 } }, 'after', /after hook is called again/],
    [{ type: 'batch' }, 'fund', /^$/],
  ])('of code that had returned: %j', async (job, repeated, warning) => {
    const [bank, id] = await failed(job, 'b');
    expect(await bank.retry(id, onlyFailed)).toMatchObject({
      paid: [repeated, 'b'],
      warning: expect.stringMatching(warning),
    });
  });

  it('of a durable step that was cut off', async () => {
    const bank = await Payouts.start(runners);
    bank.slow.add('notify');
    const first = await bank.startWorker();
    const id = await bank.run({ ...atMostOnce, type: 'cheque' });
    await bank.stage.kill(first);
    bank.repair();
    await bank.startWorker();
    expect(await bank.retry(id, onlyFailed)).toMatchObject({
      paid: ['notify'],
      warning: expect.stringMatching(/step.*runs again/),
    });
  });

  it.each<[Job, string]>([
    [{ type: 'sharded', sharding: { count: 2 } }, '1/2'],
    [{ type: 'cheque' }, 'notify'],
  ])('of nothing if only failed work runs: %j', async (job, broken) => {
    const [bank, id] = await failed({ ...atMostOnce, ...job }, broken);
    expect((await bank.retry(id, onlyFailed)).warning).toBe('');
  });
});
