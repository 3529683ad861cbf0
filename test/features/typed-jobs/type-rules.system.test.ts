// System parts: postgres.
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { durable, type JobPart, type NamedPart, type Runner } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import type { JobInput, NewJob } from '../../../shared/job/new-job.ts';
import type { Host, Stage } from '../../harness/played/stage.ts';
import { stageOn, storeNames } from '../../harness/played/stage-on.ts';
import { played } from '../../kit/played.ts';

const node_group = 'shop';
const hourMs = 3_600_000;
const retried = { node_group, max_retry_times: 2, retry_policy: { delay: '1s' } } as const;

describe.each(storeNames)('on %s', (store) => {
  async function open(): Promise<{ stage: Stage; submit: (job: Partial<JobInput>) => Promise<string> }> {
    const stage = await stageOn(store);
    const submit = async (job: Partial<JobInput>): Promise<string> => {
      const { instance_id: id } = await stage.during(
        stage.client.submit({ node_group, type: 'charge', ...job } as NewJob),
      );
      await stage.settle();
      return id;
    };
    return { stage, submit };
  }

  it('a payment that was submitted by name before any worker is not repeated after a restart and a kill', async () => {
    const { stage, submit } = await open();
    const paid: string[] = [];
    const charge = jobType({ type: 'charge', node_group, on_worker_loss: 'FAIL' });
    const optionsOf = (host: Host) => ({
      runners: charge.runner(async (_, { job }) => {
        paid.push(job.taskId);
        await host.spend(hourMs);
      }),
    });
    // Enough starts for one statement of SQLite.
    const names = Array.from({ length: 9 }, (_, at) => `early-${at}`);
    for (const name of names) await submit({ task_id: name });
    const first = await stage.startWorker(node_group, optionsOf);
    await submit({ task_id: 'direct' });
    await submit({ task_id: 'requeued', on_worker_loss: 'REQUEUE' });
    await submit({ task_id: 'scheduled', repeat_interval: '1s', repeat_count: 1 });
    await stage.advance(1_000);
    await stage.restartTracker();
    await stage.kill(first);
    await stage.startWorker(node_group, optionsOf);
    await stage.advance(2 * hourMs);
    expect(paid.toSorted()).toEqual(['direct', ...names, 'requeued', 'requeued', 'scheduled']);
  });

  it('a run keeps the rules of the code that began it, and a waiting one gets those of the next', async () => {
    const { stage, submit } = await open();
    const tries: string[] = [];
    const release = (max_retry_times?: number) => () => ({
      runners: jobType({
        type: 'charge',
        node_group,
        retry_policy: { delay: '1h' },
        ...(max_retry_times && { max_retry_times }),
      }).runner((_, { job }) => {
        tries.push(job.taskId);
        throw new Error('declined');
      }),
    });
    const old = await stage.startWorker(node_group, release(2));
    await submit({ task_id: 'begun' });
    await submit({ task_id: 'waiting', delay: '10m' });
    await stage.stop(old);
    await stage.restartTracker();
    await stage.startWorker(node_group, release());
    await stage.advance(5 * hourMs);
    expect(tries).toEqual(['begun', 'waiting', 'begun', 'begun']);
  });
});

it('an explicit value wins, 0 is one, and FAIL of the job itself turns the retries of its type off', async () => {
  const tries: string[] = [];
  const charge = jobType({ type: 'charge', ...retried });
  const runners = charge.runner((_, { job }) => {
    tries.push(job.taskId);
    throw new Error('declined');
  });
  const lts = await played({ workers: { shop: runners } });
  const named = { node_group, type: 'charge' };
  const step = (name: string, job: object) => ({ name, job: { type: 'charge', ...job } });
  for (const job of [
    { ...named, task_id: 'named' },
    { ...named, task_id: 'one', max_retry_times: 1 },
    { ...named, task_id: 'zero', max_retry_times: 0 },
    { ...named, task_id: 'once', on_worker_loss: 'FAIL' as const },
    charge.job(1, { task_id: 'typed-once', on_worker_loss: 'FAIL' }),
    { node_group, task_id: 'flow', workflow: { steps: [step('step', {}), step('step-zero', { max_retry_times: 0 })] } },
  ])
    await lts.client.submit(job);
  await lts.advance('1m');
  const counts = Object.entries(Object.groupBy(tries, (name) => name)).map(([name, all]) => [name, all?.length]);
  expect(Object.fromEntries(counts)).toEqual({
    named: 3,
    one: 2,
    zero: 1,
    once: 1,
    'typed-once': 1,
    step: 3,
    'step-zero': 1,
  });
});

it('a schedule gets the timeout of its type, until it is applied with one of 0', async () => {
  const ends: string[] = [];
  const report = jobType({ type: 'report', node_group, execution_timeout: '30s' });
  const stage = await stageOn('SQLite');
  await stage.startWorker(node_group, (host) => ({
    runners: report.runner(async (_, { signal }) => {
      await host.spend(40_000);
      ends.push(signal.aborted ? 'timed out' : 'done');
    }),
  }));
  const job = { task_id: 'report', node_group, type: 'report', cron_expression: '30 * * * *' };
  for (const [at, more] of [{}, { execution_timeout: 0 }, {}].entries()) {
    await stage.during(stage.client.apply({ owner: 'app', revision: at + 1, jobs: [{ ...job, ...more }] }));
    await stage.advance(hourMs);
  }
  expect(ends).toEqual(['timed out', 'done', 'timed out']);
});

it('the parts of an at-most-once run are at-most-once in any group, unless they have retries', async () => {
  const stage = await stageOn('SQLite');
  const effects: string[] = [];
  const pay = jobType({ type: 'pay', node_group });
  const mail = jobType({ type: 'mail', ...retried });
  const parts: (NamedPart | JobPart)[] = [
    { name: 'plain', type: 'pay' },
    pay.part('typed', 1),
    pay.part('far', 1, { node_group: 'bank' }),
    { name: 'requeued', type: 'pay', on_worker_loss: 'REQUEUE' },
    { name: 'retried', type: 'mail' },
    { name: 'far-retried', type: 'mail', node_group: 'bank', as_job: true },
  ];
  const optionsOf = (host: Host) => {
    const work = async (_: unknown, { job }: Parameters<Runner>[0]): Promise<void> => {
      effects.push(job.taskId.replace(/^.*\//, ''));
      await host.spend(hourMs);
    };
    return { runners: { ...pay.runner(work), ...mail.runner(work) }, tags: ['parts'] };
  };
  const month = jobType({ type: 'month', node_group, on_worker_loss: 'FAIL' });
  await stage.startWorker(node_group, () => ({
    runners: month.runner(async (_, { runParts }) => (await runParts('all', parts)).failed),
  }));
  const workers = [await stage.startWorker(node_group, optionsOf), await stage.startWorker('bank', optionsOf)];
  await stage.during(stage.client.submit({ node_group, type: 'month', task_id: 'month' }));
  await stage.advance(1_000);
  for (const worker of workers) await stage.kill(worker);
  for (const { group } of workers) await stage.startWorker(group, optionsOf);
  await stage.advance(2 * hourMs);
  expect(effects.toSorted()).toEqual([
    'far',
    'far-retried',
    'far-retried',
    'plain',
    'requeued',
    'requeued',
    'retried',
    'retried',
    'typed',
  ]);
});

it('a job without the key of its type is refused only where keys have limits', async () => {
  const sync = jobType({ type: 'sync', node_group, limit_key: (tenant) => String(tenant) });
  const done: string[] = [];
  const lts = await played({ workers: { shop: sync.runner((_, { job }) => void done.push(job.taskId)) } });
  await lts.client.submit({ node_group, type: 'sync', task_id: 'unlimited' });
  await lts.client.limits.setGroup({ node_group, key_max_running: 1 });
  await expect(lts.client.submit({ node_group, type: 'sync', task_id: 'keyless' })).rejects.toThrow(
    'limit_key is missing',
  );
  await lts.client.submit({ node_group, type: 'sync', task_id: 'keyed', limit_key: 'acme' });
  await lts.client.submit(sync.job('acme', { task_id: 'opted-out', limit_key: '' }));
  await lts.advance('1s');
  expect(done.toSorted()).toEqual(['keyed', 'opted-out', 'unlimited']);
});

it('each shard gets the timeout of its type, and their run does not', async () => {
  const stage = await stageOn('SQLite');
  const ends: string[] = [];
  const sweep = jobType({ type: 'sweep', node_group, execution_timeout: '30s' });
  await stage.startWorker(node_group, (host) => ({
    workThreads: 1,
    runners: sweep.runner(async (_, { shard, signal }) => {
      await host.spend(shard.index === 2 ? 40_000 : 20_000);
      ends.push(signal.aborted ? 'timed out' : 'done');
    }),
  }));
  await stage.during(stage.client.submit({ node_group, type: 'sweep', task_id: 'sweep', sharding: { count: 4 } }));
  await stage.advance(hourMs);
  expect(ends).toEqual(['done', 'done', 'timed out', 'done']);
});

it('a durable step of a type that is at-most-once gets no tries of its own', async () => {
  let tries = 0;
  const pay = jobType({ type: 'pay', node_group, on_worker_loss: 'FAIL' });
  const runners = pay.runner(
    durable((_, { step }) => step('transfer', () => Promise.reject(new Error(`try ${++tries}`)))),
  );
  const lts = await played({ workers: { shop: runners } });
  await lts.client.submit({ node_group, type: 'pay', task_id: 'pay' });
  await lts.advance('1h');
  expect(tries).toBe(1);
});

it('a worker that cannot read the payload does not decide the rules', async () => {
  const stage = await stageOn('SQLite');
  let tries = 0;
  const old = jobType({ type: 'charge', payload: z.number(), ...retried });
  const next = jobType({ type: 'charge', node_group, payload: z.string() });
  await stage.startWorker(node_group, () => ({ runners: old.runner(() => undefined) }));
  await stage.startWorker(node_group, () => ({
    runners: next.runner(() => Promise.reject(new Error(`try ${++tries}`))),
  }));
  const run = await stage.during(stage.client.submit({ node_group, type: 'charge', task_id: 'c', payload: '"12.50"' }));
  await stage.advance(hourMs);
  expect([tries, (await stage.during(stage.client.get(run))).attempt]).toEqual([1, 2]);
});
