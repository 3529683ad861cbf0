import { expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import { durable, type DurableContext } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';

type Note = (name: string) => Promise<unknown>;

/** Runs a durable runner until it sleeps. `note` is a step whose only effect is its name. */
async function sleeping(body: (context: DurableContext, note: Note) => Promise<unknown>) {
  const effects: string[] = [];
  const shop = durable((context) => body(context, (name) => context.step(name, () => void effects.push(name))));
  const lts = await played({ workers: { shop } });
  const run = await lts.client.submit({ task_id: 'order', node_group: 'shop' });
  await lts.advance('1s');
  const runNow = async (): Promise<void> => {
    await lts.client.runNow(run);
    await lts.advance('1s');
  };
  return { lts, run, effects, runNow };
}

it.each([0, 60])('ends one sleep for each call, after %i earlier steps', async (steps) => {
  const { effects, runNow } = await sleeping(async ({ step, sleep }, note) => {
    for (let at = 0; at < steps; at++) await step(`item ${at}`, () => 'x'.repeat(2_000));
    await note('ship');
    await sleep('delivery', '7d');
    await note('ask for a review');
    await sleep('warranty', '300d');
    await note('close');
  });
  await runNow();
  expect(effects).toEqual(['ship', 'ask for a review']);
  await runNow();
  expect(effects).toEqual(['ship', 'ask for a review', 'close']);
});

it('leaves the deadline of the whole run, although that is due first', async () => {
  const { effects, runNow } = await sleeping(async ({ sleep }, note) => {
    const deadline = sleep('deadline', '3d');
    await note('ship');
    const isLate = await Promise.race([deadline.then(() => true), sleep('delivery', '7d')]);
    await note(isLate ? 'refund' : 'close');
  });
  await runNow();
  expect(effects).toEqual(['ship', 'close']);
});

it('tries a failed step again at once, also beside a wait for a signal', async () => {
  let tries = 0;
  const { effects, runNow } = await sleeping(async ({ step, waitFor }, note) => {
    const charge = (): void => {
      if (++tries === 1) throw new Error('503');
    };
    const withdrawn = waitFor('withdrawal', ['withdraw'], '30d');
    await Promise.race([withdrawn, step('charge', charge, { retries: 1, delay: '1h' })]);
    await note('ship');
  });
  expect([tries, effects]).toEqual([1, []]);
  await runNow();
  expect([tries, effects]).toEqual([2, ['ship']]);
});

it.each<[string, string, (context: DurableContext) => Promise<unknown>]>([
  ['a signal', 'signal', ({ waitFor }) => waitFor('payment', ['paid'], '3d')],
  ['a message', 'message', ({ receive }) => receive('payment', 'paid', '3d')],
  [
    'a signal whose timeout is a sleep',
    'signal',
    ({ waitFor, sleep }) => Promise.race([waitFor('payment', ['paid'], '30d'), sleep('timeout', '3d')]),
  ],
])('refuses a wait for %s, which keeps its timeout', async (_, kind, wait) => {
  const { lts, run, effects, runNow } = await sleeping(async (context, note) => {
    await note((await wait(context)) ? 'ship' : 'refund');
  });
  await expect(runNow()).rejects.toMatchObject({
    reason: 'NOT_CHANGEABLE',
    message: expect.stringContaining(`lts job ${kind} ${run.instance_id} paid`),
  });
  await lts.advance('2d');
  expect(effects).toEqual([]);
  await lts.advance('2d');
  expect(effects).toEqual(['refund']);
});

it('ends a sleep after the awaited signal has come', async () => {
  const { lts, run, effects, runNow } = await sleeping(async ({ waitFor, sleep }, note) => {
    await Promise.race([waitFor('payment', ['paid'], '30d'), sleep('timeout', '3d')]);
    await sleep('delivery', '7d');
    await note('close');
  });
  await lts.client.signal(run, 'paid');
  await lts.advance('1s');
  await runNow();
  expect(effects).toEqual(['close']);
});

it.each<[string, string, RegExp, (context: DurableContext) => Promise<unknown>]>([
  [
    'a backoff',
    'RETRY_BACKOFF',
    /^step charge has failed, and its next try is due in [^,]+$/,
    ({ step }) => step('charge', () => Promise.reject(new Error('503')), { retries: 1, delay: '1h' }),
  ],
  ['a sleep', 'SLEEPS', /^it sleeps for another [^,]+$/, ({ sleep }) => sleep('delivery', '7d')],
  ['a wait', 'SLEEPS', /or until a signal comes$/, ({ waitFor }) => waitFor('payment', ['paid'], '3d')],
  ['a receive', 'SLEEPS', /or until a message comes$/, ({ receive }) => receive('payment', 'paid', '3d')],
])('explains %s with what ends it', async (_, reason, message, body) => {
  const { lts, run } = await sleeping(body);
  const { causes } = await (lts as PlayedScheduler).call('AdminService/ExplainInstance', {
    instance_id: run.instance_id,
  });
  expect(causes).toMatchObject([{ reason: `WAIT_REASON_${reason}`, message: expect.stringMatching(message) }]);
});
