// System parts: none.
/// <reference lib="esnext.temporal" />
import { describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import { testScheduler } from '../../../services/embedded/testing.ts';
import { JobClient } from '../../../services/job-client/index.ts';
import { durable, RetryLater } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { eventually } from '../../kit/eventually.ts';

const node_group = 'shop';
const now = Temporal.Instant.from('2027-03-01T00:00:00Z');
const remind = jobType({ type: 'remind', node_group });

describe('the reply to a submit', () => {
  const charge = jobType({ type: 'charge', node_group, payload: z.number(), result: z.object({ cents: z.number() }) });

  it('takes a signal, and has the feed and the typed result of its run', async () => {
    const runners = charge.runner(
      durable(async (euros, { step, waitFor }) => {
        const card = (await waitFor('card', ['card']))?.value;
        await step('pay', ({ emit }) => emit(card));
        return { cents: euros * 100 };
      }),
    );
    await using lts = await testScheduler({ workers: { shop: runners } });
    const run = await lts.client.submit(charge.job(7));
    await run.signal('card', 'visa');
    const receipt = await run.result();
    expectTypeOf(receipt).toEqualTypeOf<{ cents: number }>();
    expect(receipt).toEqual({ cents: 700 });
    expect(await Array.fromAsync(run.feed())).toMatchObject([{ kind: 'begin' }, { value: 'visa' }, { kind: 'end' }]);
  });

  it('cancels its own run among many, and has a result without a schema as text', async () => {
    await using lts = await testScheduler({ workers: { shop: remind.runner((name) => `to ${String(name)}`) } });
    const [ada, bob] = await lts.client.submitMany(['Ada', 'Bob'].map((name) => remind.job(name, { delay: '1h' })));
    await bob?.cancel();
    await lts.advance('1h');
    expect(await ada?.result()).toBe('to Ada');
    await expect(bob?.result()).rejects.toMatchObject({ instance: { state: 'INSTANCE_STATE_CANCELLED' } });
  });

  it('of a duplicate has the result of the run that absorbed it, and only fields in its JSON', async () => {
    await using lts = await testScheduler({ workers: { shop: remind.runner((name) => String(name)) } });
    await lts.client.submit(remind.job('first', { task_id: 'once', delay: '1h' }));
    const duplicate = await lts.client.submit(remind.job('second', { task_id: 'once', ignore_on_exist: true }));
    await lts.advance('1h');
    expect(await duplicate.result()).toBe('first');
    expect(JSON.parse(JSON.stringify(duplicate))).toStrictEqual(Object.fromEntries(Object.entries(duplicate)));
  });
});

describe('Temporal values', () => {
  it('give the times of jobs, retries and sleeps', async () => {
    const starts: string[] = [];
    const note = (name: unknown): void => void starts.push(`${String(name)} ${lts.now.toISOString().slice(5, 16)}`);
    const nap = jobType({ type: 'nap', node_group });
    const runners = {
      ...remind.runner((name, { attempt }) => {
        if (name === 'retried' && attempt === 1) throw new RetryLater(Temporal.Duration.from({ minutes: 90 }));
        note(name);
      }),
      ...nap.runner(
        durable(async (_, { sleep, step }) => {
          await sleep('until', now.add({ hours: 3 }));
          await sleep('for', Temporal.Duration.from({ hours: 1 }));
          await step('note', () => note('slept'));
        }),
      ),
    };
    await using lts = await testScheduler({ now, workers: { shop: runners } });
    await lts.client.submitMany([
      remind.job('delayed', { delay: Temporal.Duration.from({ weeks: 1, days: 1 }) }),
      remind.job('zoned', { trigger_time: Temporal.ZonedDateTime.from('2027-03-02T09:00[Asia/Shanghai]') }),
      remind.job('retried', { max_retry_times: 1, execution_timeout: Temporal.Duration.from({ seconds: 30 }) }),
      nap.job(null),
    ]);
    await lts.advance(Temporal.Duration.from({ days: 9 }));
    expect(starts).toEqual(['retried 03-01T01:30', 'slept 03-01T04:00', 'zoned 03-02T01:00', 'delayed 03-09T00:00']);
  });

  it('are refused if they name no exact time or length', () => {
    expect(() => remind.job('a', { delay: Temporal.Duration.from({ months: 1 }) })).toThrow(
      'delay has months or years',
    );
    const withoutZone = Temporal.PlainDateTime.from('2027-03-01T09:00');
    // @ts-expect-error The compiler refuses it too.
    expect(() => remind.job('a', { trigger_time: withoutZone })).toThrow(/is a PlainDateTime; give .*ZonedDateTime/);
  });
});

it('await using closes a subscription and a client', async () => {
  await using lts = await testScheduler({ workers: { shop: remind.runner(String) } });
  const received: string[] = [];
  const client = new JobClient({ trackers: [lts.address], nodeGroup: 'web' });
  {
    await using open = client;
    {
      await using _ = open.onResult(({ message }) => void received.push(message));
      await open.submit(remind.job('heard', { need_feedback: true }));
      await eventually(() => received.length === 1);
    }
    await open.submit(remind.job('unheard', { need_feedback: true }));
    await lts.settle();
  }
  expect(received).toEqual(['heard']);
  await expect(client.submit(remind.job('late'))).rejects.toThrow('the JobClient is closed');
});
