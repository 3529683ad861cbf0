import { once } from 'node:events';
import { expect, it } from 'vitest';
import { durable, Outcome, Postpone, type StepErrorHook, withHooks } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';

it('onStepError sees each failed try once, with the error itself, and cannot change the run', async () => {
  const down = new Error('down');
  const endings: unknown[] = [down, new Postpone(1_000), down];
  const seen: unknown[][] = [];
  const effects: string[] = [];
  const order = durable(async ({ step, sleep }) => {
    await step('charge', () => {
      if (endings.length > 0) throw endings.shift();
      effects.push('charged');
    });
    await step('mail', () => Outcome.failed('no address')).catch(() => undefined);
    await step('slow', ({ signal }) => once(signal, 'abort'), { execution_timeout: '5s', max_retry_times: 0 }).catch(
      () => undefined,
    );
    await sleep('replay', '1h');
    await step('ship', () => effects.push('shipped'));
  });
  const record: StepErrorHook = (error, { step, tries, isLast }, { job }) =>
    seen.push([job.taskId, step, tries, isLast, error]);
  const broken: StepErrorHook = () => Promise.reject(new Error('Sentry is down'));
  const runners = withHooks(withHooks({ order }, { onStepError: record }), { onStepError: broken });
  const lts = await played({ workers: { shop: runners } });
  const run = await lts.client.submit({ node_group: 'shop', task_id: 'o', type: 'order' });
  await lts.advance('3h', { whileRunning: true });

  expect(effects).toEqual(['charged', 'shipped']);
  expect(seen).toEqual([
    ['o', 'charge', 1, false, down],
    ['o', 'charge', 2, false, down],
    ['o', 'mail', 1, true, new Error('no address')],
    ['o', 'slow', 1, true, expect.objectContaining({ code: 'STEP_TIMEOUT' })],
  ]);
  expect(seen[0]?.[4]).toBe(down);
  expect((await lts.client.logs(run)).filter(({ text }) => text.includes('Sentry is down'))).toHaveLength(4);
});
