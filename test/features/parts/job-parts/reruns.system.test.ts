import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { TestScheduler } from '../../../../services/embedded/testing.ts';
import { DoNotRetry, durable, type Runner } from '../../../../services/task-tracker/index.ts';
import { jobType } from '../../../../services/task-tracker/job-type.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { eventually } from '../../../kit/eventually.ts';
import { played } from '../../../kit/played.ts';
import { ended, failUnlessDone, job, repaired, Turnstile } from './shop.ts';

interface Billing {
  lts: TestScheduler;
  effects: string[];
  /** The effects that fail. */
  broken: Set<string>;
  /** The tenants that the runner gives. */
  tenants: string[];
  /** Whether a tenant whose pages fail gets a refund. */
  refunds: boolean;
}

/** A month has a part for each tenant. That part charges in a durable step, and then runs a part for each page. */
async function billing(group: string): Promise<Billing> {
  const state = { effects: [] as string[], broken: new Set<string>(), tenants: ['a@x', 'b@x'], refunds: false };
  const act = (effect: string): void => {
    if (state.broken.has(effect)) throw new DoNotRetry(`${effect} is broken`);
    state.effects.push(effect);
  };
  const page = jobType({ type: 'page', node_group: group, payload: z.string() });
  const tenant = jobType({ type: 'tenant', node_group: group, payload: z.string(), result: z.number() });
  const bill = durable(async ({ job: own, step, runParts }) => {
    const name = own.json<string>();
    await step('charge', () => act(`charge ${name}`));
    const { failed } = await runParts('pages', [page.part('1', `${name} 1`), page.part('2', `${name} 2`)]);
    if (failed > 0 && state.refunds) await step('refund', () => act(`refund ${name}`));
    if (failed > 0) throw new DoNotRetry('pages failed');
    return name.length;
  });
  const month: Runner = async ({ runParts }) => {
    const parts = await runParts(
      'tenants',
      state.tenants.map((name) => tenant.part(name, name)),
    );
    failUnlessDone(parts);
    let sum = 0;
    for await (const part of parts.results()) sum += tenant.result(part);
    return sum;
  };
  const workers = [
    { nodeGroup: 'office', runners: { month } },
    { nodeGroup: group, runners: { tenant: bill, ...page.runner((name) => act(`print ${name}`)) } },
  ];
  return Object.assign(state, { lts: await played({ workers }) });
}

/** Returns the job of the tenant b@x, in the group where it has run. */
async function failedJob({ client }: TestScheduler, parent: string, group: string): Promise<Instance__Output> {
  if (group !== 'office') return client.get({ node_group: group, task_id: `${parent}/b@x` });
  const { instances } = await client.list({ parent, states: ['FAILED'] });
  return client.get(instances[0]?.instance_id ?? '');
}

const allEffects = ['charge a@x', 'charge b@x', 'print a@x 1', 'print a@x 2', 'print b@x 1', 'print b@x 2'];

describe.each(['office', 'billing'])('with parts in the group %s', (group) => {
  it.each(['gives its parts again', 'gives no part any more'])(
    'two retries repeat no finished step or inner part of a runner that %s',
    async (mode) => {
      const { lts, effects, broken, tenants } = await billing(group);
      broken.add('print b@x 1').add('print b@x 2');
      await lts.client.submit(job);
      const first = await ended(lts);
      if (mode === 'gives no part any more') tenants.length = 0;
      broken.delete('print b@x 1');
      const second = await repaired(lts, first);
      broken.clear();
      const third = await repaired(lts, second);
      expect([first, second, third].map(({ message }) => message)).toEqual([
        expect.stringContaining('1 parts failed'),
        expect.stringContaining('1 parts failed'),
        '6',
      ]);
      expect(effects.toSorted()).toEqual(allEffects);
    },
  );

  it('a retry of the run keeps the result of a part that was retried by its own id', async () => {
    const { lts, effects, broken } = await billing(group);
    broken.add('print b@x 2');
    await lts.client.submit(job);
    const first = await ended(lts);
    broken.clear();
    const part = await failedJob(lts, first.instance_id, group);
    expect((await repaired(lts, part)).message).toBe('3');
    expect((await repaired(lts, first)).message).toBe('6');
    expect(effects.toSorted()).toEqual(allEffects);
  });

  it('a part whose work has passed to a retry of its run cannot be retried by its own id', async () => {
    const { lts, effects, broken } = await billing(group);
    broken.add('charge b@x');
    await lts.client.submit(job);
    const first = await ended(lts);
    broken.clear();
    const part = await failedJob(lts, first.instance_id, group);
    await repaired(lts, first);
    await expect(repaired(lts, part)).rejects.toThrow('repeat its work');
    expect(effects.toSorted()).toEqual(allEffects);
  });

  it('a retry is refused if a part has refunded the charge that it would keep', async () => {
    const state = await billing(group);
    state.refunds = true;
    state.broken.add('print b@x 2');
    await state.lts.client.submit(job);
    const first = await ended(state.lts);
    state.broken.clear();
    await expect(repaired(state.lts, first)).rejects.toThrow('part b@x cannot be resumed');
    expect(state.effects).toContain('refund b@x');
  });

  it('a cancel stops the parts, and a retry runs the rest within max_parallel', async () => {
    const gate = new Turnstile();
    const row = jobType({ type: 'row', node_group: group, payload: z.string(), max_retry_times: 1 });
    const names = ['a', 'b', 'c', 'd'];
    let isBroken = true;
    const month: Runner = async ({ runParts }) => {
      const given = names.splice(0).map((name) => row.part(name, name));
      failUnlessDone(await runParts('rows', given, { max_parallel: isBroken ? 4 : 2 }));
    };
    const runners = row.runner(async (name, { signal }) => {
      if (!isBroken) return gate.pass(name);
      gate.entered.push(`stopped ${name}`);
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      return signal.throwIfAborted();
    });
    const workers = [
      { nodeGroup: 'office', runners: { month } },
      { nodeGroup: group, runners },
    ];
    const lts = await played({ workers });
    const { instance_id } = await lts.client.submit(job);
    await eventually(() => gate.entered.length === 4);
    await lts.client.cancel({ instance_id });
    const first = await ended(lts);
    isBroken = false;
    const [second] = await Promise.all([repaired(lts, first), gate.releaseAll(4, 2)]);
    expect([first.state, second.state]).toEqual(['INSTANCE_STATE_CANCELLED', 'INSTANCE_STATE_SUCCEEDED']);
    expect([gate.entered.slice(4).toSorted(), gate.mostAtOnce]).toEqual([['a', 'b', 'c', 'd'], 2]);
  });
});

it('a part in another group that has done no work can be retried by the id that its run lists', async () => {
  const { lts, effects, broken } = await billing('billing');
  broken.add('charge b@x');
  await lts.client.submit(job);
  const first = await ended(lts);
  broken.clear();
  const listed = await failedJob(lts, first.instance_id, 'office');
  const { jobs } = await lts.client.retry({ node_group: 'office', instance_id: listed.instance_id, from_start: true });
  expect((await ended(lts, { instance_id: jobs[0]?.new_instance_id })).message).toBe('3');
  expect((await repaired(lts, first)).message).toBe('6');
  expect(effects.toSorted()).toEqual(allEffects);
});
