import { Client } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { durable, Outcome, RetryLater } from '../../../services/task-tracker/index.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { saga, task } from './saga.ts';
import { type Flow, type Scene, scene, step } from '../../harness/played/scene.ts';

/** A scene whose runner `bill` charges its payload, and then fails at the mail. */
async function billing(): Promise<Scene> {
  const made = await scene((done) => ({
    bill: durable(async (context) => {
      await context.step('charge', () => done.push(`charge ${context.job.text()}`));
      await context.step('mail', () => (made.broken.has('mail') ? Outcome.failed('down') : done.push('mail')));
    }),
    dun: durable(({ waitFor }) => waitFor('payment', ['paid'])),
  }));
  made.broken.add('mail');
  return made;
}

it.each([
  ['durable steps', { type: 'bill', payload: '1' }],
  ['a workflow', { workflow: { steps: [step('a', [], { job: { payload: 'charge 1' } }), step('mail', 'a')] } }],
  ['a durable step of a workflow', { workflow: { steps: [step('1', [], { job: { type: 'bill' } })] } }],
])('a backfill does not charge again after a failure in %s', async (_name, job) => {
  const { lts, effects, submit } = await billing();
  const from = lts.now.getTime();
  await submit({ ...job, repeat_interval: '1d', trigger_time: from + 1_000 });
  await lts.advance('1h');
  const call = { name: 'ScheduleService/BackfillSchedule', request: { ...task, time_from: from } } as const;
  const reply = await answerOf((answer) => startCall(openClient(Client, lts.address), call, Infinity, answer));
  await lts.advance('1h');
  expect(effects).toEqual(['charge 1']);
  expect(reply).toMatchObject({ skipped: 1, warnings: [expect.stringContaining('lts job retry')] });
});

it.each<[string, (amount: string) => Flow['steps']]>([
  [
    'approval ok',
    (payload) => [{ name: 'ok', job: { wait: { approval: true } } }, step('pay', 'ok', { job: { payload } })],
  ],
  ['durable steps', (payload) => [step('pay', [], { job: { type: 'bill', payload } })]],
])('a retry after an edit of the amount does not keep the %s', async (kept, stepsOf) => {
  const { lts, broken, submit } = await billing();
  broken.add('100');
  await submit({ cron_expression: '@never', workflow: { steps: stepsOf('100') } });
  const { instance_id } = await lts.client.schedules.trigger(task);
  await lts.advance('1m');
  if (kept === 'approval ok') await lts.client.workflows.approve(task, { step: 'ok' });
  await lts.advance('1m');
  const retry = { instance_id, node_group: 'g', only_failed: true };
  await lts.client.schedules.update({ ...task, workflow: { steps: stepsOf('999') } });
  await expect(lts.client.retry(retry)).rejects.toThrow(kept);
  await lts.client.schedules.update({ ...task, workflow: { steps: stepsOf('100') } });
  broken.clear();
  await lts.client.retry(retry);
  await lts.advance('1m');
  expect((await lts.client.get(task)).state).toBe('INSTANCE_STATE_SUCCEEDED');
});

it('a signal by the task id is refused if two months wait for it', async () => {
  const { lts, submit } = await billing();
  await submit({ type: 'dun', repeat_interval: '30d', rely_on_prev_cycle: false });
  await lts.advance('61d');
  await expect(lts.client.signal(task, 'paid')).rejects.toThrow('several runs');
});

it('long errors of many steps do not end the run before their retries', async () => {
  const { effects, after } = await saga((context, _, done) => {
    const charge = (): unknown => (context.attempt === 1 ? new RetryLater('1m', 'x'.repeat(900)) : done.push('charge'));
    return Promise.all(Array.from({ length: 120 }, (_item, index) => context.step(`c${index}`, charge)));
  });
  expect([await after('1h'), effects.length]).toEqual([expect.stringMatching(/^SUCCEEDED/), 120]);
});
