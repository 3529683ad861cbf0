import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { JobInput } from '../../../services/job-client/index.ts';
import { durable, Outcome, RetryLater } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { saga, task } from './saga.ts';
import { scene } from '../../harness/played/scene.ts';

const part = (name: string, type = 'default'): { name: string; type: string; payload: string }[] => [
  { name, type, payload: name },
];

describe('a branch that has lost a race', () => {
  it('does not go on after the return, also not in a retry', async () => {
    const { lts, effects, broken, after, retry } = await saga(async ({ waitFor }, call) => {
      await Promise.race([waitFor('customer', ['withdrawn']), call('reserve').then(() => call('ship'))]);
      await call('refund');
    }, 'reserve');
    await after('1s');
    await lts.client.signal(task, 'withdrawn');
    broken.clear();
    expect(await after('1h')).toMatch(/^FAILED .*step reserve/);
    await retry();
    expect([await after('1h'), effects]).toEqual([expect.stringMatching(/^FAILED/), ['refund']]);
  });

  it('is given up by its signal', async () => {
    const { effects, after } = await saga(async ({ step, sleep }, _, done) => {
      const late = new AbortController();
      const ship = step('ship', () => new RetryLater('2m', String(done.push('try'))), { signal: late.signal });
      await Promise.race([ship, sleep('deadline', '1m')]);
      late.abort();
      await sleep('cool down', '10m');
    });
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['try']]);
  });
});

it('a refund is completed although another branch has thrown', async () => {
  const { effects, broken, after } = await saga(
    ({ step }, call) =>
      Promise.all(
        ['a', 'b'].map((name) =>
          step(name, () => Outcome.failed('no stock')).catch(async (error: unknown) => {
            await call(`refund ${name}`);
            throw error;
          }),
        ),
      ),
    'refund b',
  );
  await after('1s');
  broken.clear();
  expect([await after('1h'), effects]).toEqual([expect.stringMatching(/^FAILED step a/), ['refund a', 'refund b']]);
});

it.each(['a bug', 'a step'])('no order ships after its refund when a deployment removes %s', async (cause) => {
  let isDeployed = false;
  const { effects, after, retry } = await saga(async ({ sleep, step }, call, done) => {
    try {
      if (!isDeployed) await (cause === 'a bug' ? JSON.parse('') : call('check'));
      await call('ship');
    } catch (error) {
      // A run that has failed needs no mark.
      await step('refund', () => done.push('refund'), { undoes: cause === 'a step' });
      if (cause === 'a step') await sleep('cool down', '1d');
      throw error;
    }
  }, 'check');
  await after('1h');
  isDeployed = true;
  if (cause === 'a bug') await retry();
  expect([await after('30d'), effects]).toEqual([expect.stringMatching(/^FAILED .*step refund/), ['refund']]);
});

it('a sleep that is awaited only after I/O outside of steps does not hold up the steps before', async () => {
  const { effects, after } = await saga(async ({ sleep }, call) => {
    const term = sleep('term', '1m');
    await setTimeout(20);
    await call('offer');
    await setTimeout(20);
    await term;
    await call('remind');
  });
  expect([await after('1s'), effects]).toEqual([expect.stringMatching(/^WAITING/), ['offer']]);
  expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['offer', 'remind']]);
});

it('a runner may await data in memory between steps, and I/O after them', async () => {
  const { effects, after } = await saga(async (_, call) => {
    for await (const name of Readable.from(['a', 'b'])) await call(name as string);
    await setTimeout(1);
  });
  expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['a', 'b']]);
});

describe('a wait for parts', () => {
  it('does not see later parts in a replay', async () => {
    const { effects, after } = await saga(async ({ runParts, sleep }, call) => {
      const first = await runParts('price', part('price', 'echo'));
      const names: string[] = [];
      for await (const { result } of first.results()) names.push(result);
      const { failed } = await runParts('newsletter', part('newsletter'));
      await sleep('delivery', '7d');
      await call(`${first.failed} ${names.join()} ${failed}`);
    }, 'newsletter');
    expect([await after('30d'), effects]).toEqual(['SUCCEEDED', ['0 price 1']]);
  });

  it('wins against a later deadline', async () => {
    const { effects, after } = await saga(async ({ runParts, sleep }, call) => {
      const sent = await Promise.race([runParts('parcel', part('parcel')), sleep('deadline', '1d')]);
      await call(sent ? 'confirm' : 'refund');
    });
    expect([await after('30d'), effects]).toEqual(['SUCCEEDED', ['parcel', 'confirm']]);
  });

  it.each([false, true])('is repeated by a retry unless a refund has followed its failure: %s', async (refunds) => {
    const { effects, after, retry } = await saga(async ({ runParts }, call) => {
      if ((await runParts('parcel', part('parcel'))).failed === 0) return call('confirm');
      if (refunds) await call('refund');
      return Outcome.failed('not sent');
    }, 'parcel');
    await after('1h');
    await retry().catch((error: Error) => effects.push(error.message));
    await after('1h');
    expect(effects).toEqual(
      refunds ? ['refund', expect.stringContaining('refund has run after')] : ['parcel', 'confirm'],
    );
  });
});

describe('a retry with only_failed', () => {
  const charge = jobType({
    type: 'charge',
    node_group: 'g',
    payload: z.object({ key: z.string().default(randomUUID) }),
  });

  it.each<Partial<JobInput>>([
    { workflow: { steps: [{ name: 'a', job: charge.step({}) }] } },
    { type: 'adds' },
    { ...charge.step({}), repeat_interval: '30d' },
  ])('keeps a key that the worker has generated for %j', async (job) => {
    const { lts, effects, submit } = await scene((done) => ({
      ...charge.runner(({ key }) => Outcome.failed(String(done.push(key)))),
      adds: ({ addParts }) => addParts([{ ...charge.step({}), name: 'a' }]),
    }));
    await submit(job);
    for (let round = 0; round < 2; round++) {
      await lts.client.retry({
        node_group: 'g',
        instance_id: (await lts.client.get(task)).instance_id,
        only_failed: true,
      });
      await lts.advance('1s');
    }
    expect([effects.length, new Set(effects).size]).toEqual([3, 1]);
  });

  it('of a durable part, and then of its run, repeats no step', async () => {
    let isDown = true;
    const { lts, effects, submit } = await scene((done) => ({
      adds: ({ addParts }) => addParts(part('a', 'order')),
      order: durable(async ({ step }) => {
        await step('charge', () => done.push('charge'));
        await step('ship', () => (isDown ? Outcome.failed('down') : done.push('ship')));
      }),
    }));
    const run = await submit({ type: 'adds' });
    isDown = false;
    for (const { instance_id } of [...(await lts.client.list({ parent: run.instance_id })).instances, run]) {
      await lts.client.retry({ node_group: 'g', instance_id, only_failed: true });
      await lts.advance('1s');
    }
    expect([(await lts.client.get(task)).state, effects]).toEqual(['INSTANCE_STATE_SUCCEEDED', ['charge', 'ship']]);
  });
});

it('the text of Outcome.success is checked as a typed result', async () => {
  const charge = jobType({ type: 'charge', node_group: 'g', payload: z.object({}), result: z.string() });
  const { lts, submit } = await scene(() => charge.runner(() => Outcome.success('ch_1')));
  expect((await lts.client.get(await submit(charge.job({})))).message).toBe('"ch_1"');
});

it('a race ends the same way in each attempt although I/O outside of steps precedes it', async () => {
  const { effects, after } = await saga(async ({ sleep }, call) => {
    const deadline = sleep('deadline', '1m');
    await setTimeout(50);
    if (!(await Promise.race([deadline, call('ship')]))) return call('refund');
    await sleep('delivery', '10m');
    return call('review');
  });
  expect([await after('1h'), effects]).toEqual(['SUCCEEDED review', ['ship', 'review']]);
});

it('the loser of Promise.any does not hold up I/O outside of steps', async () => {
  const { effects, after } = await saga(async ({ sleep }, call) => {
    await Promise.any([call('pay'), sleep('deadline', '3d')]);
    await setTimeout(50);
    await call('ship');
  });
  expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['pay', 'ship']]);
});
