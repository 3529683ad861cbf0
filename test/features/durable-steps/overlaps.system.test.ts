import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import {
  type AroundHook,
  durable,
  type DurableContext,
  Outcome,
  type Runner,
  withHooks,
} from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { type Call, job, saga, task } from './saga.ts';
import { scene } from '../../harness/played/scene.ts';

describe.each<[string, (context: DurableContext) => Promise<unknown>]>([
  ['a timeout', ({ waitFor }) => waitFor('offer', ['accepted'], '1d')],
  ['a race with a sleep', ({ waitFor, sleep }) => Promise.race([waitFor('offer', ['accepted']), sleep('end', '1d')])],
])('while no attempt can begin, %s', (_name, wait) => {
  it.each([
    ['takes a signal before the deadline', '1h', ['discount']],
    ['leaves a later signal to the next wait', '30d', ['full price']],
  ] as const)('%s', async (_case, delay, expected) => {
    const { lts, effects, after } = await saga(async (context, call) => {
      if (await wait(context)) return call('discount');
      return (await context.waitFor('late', ['accepted'])) && call('full price');
    });
    await after('1s');
    await lts.client.limits.setGroup({ node_group: 'g', paused: true });
    await after(delay);
    await lts.client.signal(task, 'accepted');
    await after('30d');
    await lts.client.limits.setGroup({ node_group: 'g', paused: false });
    expect([await after('1s'), effects]).toEqual([expect.stringMatching(/^SUCCEEDED/), expected]);
  });
});

describe('another step of a rejected Promise.all', () => {
  const tax = (): Outcome => Outcome.failed('no tax id');

  it.each([
    [false, /^FAILED .*before the end of step charge/, ['refund']],
    [true, /^SUCCEEDED/, ['charge', 'refund']],
  ])('is tried again only if it is awaited again: %s', async (isAwaited, state, expected) => {
    const { effects, broken, after } = await saga(async ({ step, sleep }, call) => {
      const steps = [call('charge'), step('tax', tax)];
      await Promise.all(steps).catch(async () => {
        if (isAwaited) await Promise.allSettled(steps);
        await call('refund');
        await sleep('cool down', '10m');
      });
    }, 'charge');
    await after('1s');
    broken.clear();
    expect([await after('1h'), effects]).toEqual([expect.stringMatching(state), expected]);
  });

  it('ends its running try before the refund', async () => {
    const { effects, after } = await saga(async ({ step }, call, done) => {
      const charge = async (): Promise<void> => {
        for (let turn = 0; turn < 1_000 && done.length === 0; turn++) await setImmediate();
        done.push('charge');
      };
      await Promise.all([step('charge', charge), step('tax', tax)]).catch(() => call('refund'));
    });
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['charge', 'refund']]);
  });

  it('goes on if each step handles its own error', async () => {
    const { effects, broken, after } = await saga(async ({ step }, call) => {
      await Promise.all([call('charge'), step('tax', tax)].map((each) => each.then(String, String)));
    }, 'charge');
    await after('1s');
    broken.clear();
    expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['charge']]);
  });
});

it.each<[string, (call: Call) => Promise<unknown>]>([
  ['a step', (call) => call('report')],
  ['Promise.all', (call) => Promise.all([call('report'), call('mail')])],
])('a forgotten function that waits fails the run although %s follows', async (_name, rest) => {
  const { after } = await saga(async ({ sleep }, call) => {
    void (async () => [await sleep('notice', '1d'), await call('charge')])();
    await rest(call);
  });
  expect(await after('30d')).toMatch(/^FAILED .*before the end of notice/);
});

it.each([undefined, false, true])('a durable run succeeds in hooks with allowDurable %s', async (allowDurable) => {
  const { effects, submit, stateOf } = await scene((done) => {
    const claim: AroundHook = ({ attempt }, next) => setImmediate().then(attempt === 1 ? next : () => 'claimed');
    const book = durable(({ step }) => step('book', () => done.push('book')));
    return withHooks({ saga: book }, { around: [claim], allowDurable });
  });
  expect([await stateOf(await submit(job)), effects]).toEqual(['SUCCEEDED', ['book']]);
});

describe('a wrapper that awaits I/O before a durable runner', () => {
  const validate = (value: unknown): Promise<{ value: unknown }> => setImmediate({ value });
  const typed = jobType({ type: 'saga', node_group: 'g', payload: { '~standard': { validate } } });
  const bookOf = (done: string[], isTyped: boolean): Runner => {
    const body = async ({ step, sleep }: DurableContext): Promise<void> => {
      await step('book', () => done.push('book'));
      await step('mail', () => (done.includes('mail is up') ? 'sent' : Outcome.failed('mail is down')));
      await sleep('rest', '1m');
    };
    if (!isTyped) return durable(body);
    return typed.runner(durable((_payload: unknown, context: DurableContext) => body(context)))['saga'] as Runner;
  };

  it.each([false, true])('runs it (typed: %s)', async (isTyped) => {
    const { lts, effects, submit, stateOf } = await scene((done) => {
      const connected: Runner = async (context) => {
        await setImmediate();
        return bookOf(done, isTyped)(context);
      };
      return { saga: connected };
    });
    effects.push('mail is up');
    const run = await submit({ ...job, payload: '{}' });
    await lts.advance('1h');
    expect([await stateOf(run), effects]).toEqual(['SUCCEEDED', ['mail is up', 'book']]);
  });
});
