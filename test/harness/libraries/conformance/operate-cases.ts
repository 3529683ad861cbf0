/*
 * Cases in which a library operates its own jobs [operates], with its typed API and the worker's own client.
 *
 * Type `bill` has the payload {order: whole number} and the result {total: whole number}. It notes `start`, and logs "charging
 * ORDER". If the file EFFECTS.pay-ORDER exists, it notes `done` and returns twice the order. Otherwise it fails without a retry.
 * Type `inbox` is durable and has the same payload. It takes two messages `item` with whole numbers, notes `done`, and returns
 * their sum plus the order.
 *
 * Further actions of `obey`:
 *   failed      lists the open failures of `bill` with the key `text`, and returns their orders, sorted and joined by commas
 *   retry-all   retries those runs, and returns the number of new runs
 *   retry       retries the run of `bill` whose id is `text`, waits for the new run, and returns its total
 *   cancel-all  cancels the live jobs, steps and parts of `bill` with the key `text`, and returns their number
 *   logs        returns the texts of the log of the run whose id is `text`, joined by commas
 *   rest        rests its own key for an hour, and returns "rests"
 *   send        sends `count` as the message `item` to the task `text` of `inbox`, which it starts with the order 100 unless it
 *               lives. It returns the id of the run
 *   trigger     triggers the schedule `monthly` of GROUP for the period `text`, and returns the id of the run
 *   backfill    backfills it for the periods `text`, which is "FIRST..LAST", and returns the number of new runs
 *   apply       applies, as the owner GROUP with the revision `count`, one schedule `yearly` of a type `bill` of the group `text`.
 *               It returns "superseded", or "OUTCOME GROUP" of each change, sorted and joined by commas
 */
import { writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { NewJob } from '../../../../services/job-client/index.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const pay = (stage: Stage, order: number): void => writeFileSync(`${stage.effectsFile}.pay-${order}`, '');

async function bill(stage: Stage, orders: readonly number[], fields: Partial<NewJob>): Promise<void> {
  const jobOf = (order: number): NewJob => ({
    ...stage.nameOf(`bill-${order}`),
    type: 'bill',
    payload: JSON.stringify({ order }),
    ...fields,
  });
  await stage.client.submitMany(orders.map(jobOf));
}

async function listAndRetry(stage: Stage): Promise<void> {
  // More than a page of the server's default size.
  const orders = Array.from({ length: 60 }, (_, at) => at + 1);
  await bill(stage, orders, { limit_key: 'acme' });
  await bill(stage, [99], { limit_key: 'other' });
  for (const order of [...orders, 99]) expect(await stage.ended(`bill-${order}`)).toMatch(/^FAILED/);
  expect(await stage.run('lists', { do: 'failed', text: 'acme' })).toBe(`SUCCEEDED: ${orders.join()}`);

  for (const order of [...orders, 99]) {
    pay(stage, order);
    stage.restartsAttempts(`bill-${order}`);
    stage.overrule(`bill-${order}`);
  }
  expect(await stage.run('retries-all', { do: 'retry-all', text: 'acme' })).toBe('SUCCEEDED: 60');
  await stage.until(() => orders.every((order) => stage.count('done', `bill-${order}`) === 1));
  expect(stage.count('start', 'bill-99')).toBe(1);
  expect(await stage.run('lists-none', { do: 'failed', text: 'acme' })).toBe('SUCCEEDED: ');

  const { instance_id: id } = await stage.get('bill-99');
  expect(await stage.run('reads-log', { do: 'logs', text: id })).toContain('charging 99');
  expect(await stage.run('retries-one', { do: 'retry', text: id })).toBe('SUCCEEDED: 198');
}

async function cancelAndRest(stage: Stage): Promise<void> {
  const later = { trigger_time: Date.now() + 3_600_000 };
  await bill(stage, [201, 202], { ...later, limit_key: 'leaves' });
  await bill(stage, [203], { ...later, limit_key: 'stays' });
  await stage.submit('other-type', { do: 'return' }, { ...later, limit_key: 'leaves' });
  await stage.client.limits.setKey({ node_group: stage.group, limit_key: 'leaves', paused: true });
  const steps = [{ name: 'bill-204', job: { type: 'bill', payload: '{"order":204}', limit_key: 'leaves' } }];
  await stage.client.submit({ ...stage.nameOf('bills-in-a-step'), workflow: { steps } });
  const withParts = { node_group: stage.group, type: 'bill', limit_key: 'leaves', with_parts: true };
  await stage.until(async () => (await stage.client.list(withParts)).instances.length === 3);
  expect(await stage.run('cancels', { do: 'cancel-all', text: 'leaves' })).toBe('SUCCEEDED: 3');
  const states = await Promise.all(['bill-201', 'bill-202', 'bill-203', 'other-type'].map((task) => stage.get(task)));
  expect(states.map(({ state }) => state.replace('INSTANCE_STATE_', '')).join()).toBe(
    'CANCELLED,CANCELLED,WAITING,WAITING',
  );

  expect(await stage.run('rests', { do: 'rest' }, { limit_key: 'throttled' })).toBe('SUCCEEDED: rests');
  await stage.submit('after-rest', { do: 'return' }, { limit_key: 'throttled' });
  expect(await stage.run('beside-rest', { do: 'return', text: 'ok' }, { limit_key: 'free' })).toBe('SUCCEEDED: ok');
  expect(stage.count('start', 'after-rest')).toBe(0);
}

async function sendOrStart(stage: Stage): Promise<void> {
  const first = await stage.run('sends-1', { do: 'send', text: 'basket', count: 3 });
  expect(await stage.run('sends-2', { do: 'send', text: 'basket', count: 4 })).toBe(first);
  expect(await stage.ended('basket')).toBe('SUCCEEDED: 107');
  expect(first).toBe(`SUCCEEDED: ${(await stage.get('basket')).instance_id}`);
}

async function runPeriods(stage: Stage): Promise<void> {
  const monthly = { cron_expression: '0 2 1 * *', time_zone: 'Asia/Shanghai', data_period: { unit: 'MONTH' } } as const;
  stage.restartsAttempts('monthly');
  await stage.submit('monthly', { do: 'period' }, monthly);
  const resultOf = async (id: string): Promise<string> => (await stage.client.wait({ instance_id: id })).message;
  const triggered = await stage.run('triggers', { do: 'trigger', text: '2025-09' });
  const [from, until] = ['2025-09-01T00:00+08:00', '2025-10-01T00:00+08:00'].map(Date.parse);
  expect(await resultOf(triggered.replace('SUCCEEDED: ', ''))).toBe(`${from} ${until} 2025-09-01`);
  // September is done.
  expect(await stage.run('backfills', { do: 'backfill', text: '2025-08..2025-10' })).toBe('SUCCEEDED: 2');
  await stage.until(() => stage.count('done', 'monthly') === 3);
}

async function moveSchedule(stage: Stage): Promise<void> {
  const [first, second] = [`${stage.group}-first`, `${stage.group}-second`];
  const apply = (text: string, count: number): Promise<string> =>
    stage.run(`applies-${text}-${count}`, { do: 'apply', text, count });
  expect(await apply(first, 1)).toBe(`SUCCEEDED: CREATED ${first}`);
  expect(await apply(second, 2)).toBe(`SUCCEEDED: CREATED ${second},DELETED ${first}`);
  expect(await apply(`${stage.group}-third`, 1)).toBe('SUCCEEDED: superseded');
  const { schedules } = await stage.client.schedules.list();
  expect(schedules.flatMap(({ job }) => (job?.task_id === 'yearly' ? [job.node_group] : []))).toEqual([second]);
}

export const operateCases: Case[] = [
  { name: 'lists failed jobs with their payloads, reads a log, and retries them', play: listAndRetry },
  { name: 'cancels jobs by a filter, and rests a key', play: cancelAndRest },
  { name: 'sends a message to a run that it starts if none lives', play: sendOrStart },
  { name: 'triggers and backfills a schedule by period', play: runPeriods },
  { name: 'removes a declared schedule from the group that it has left', play: moveSchedule },
].map((each) => ({ ...each, needs: ['operates'] }));
