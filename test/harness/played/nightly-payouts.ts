/** A nightly schedule that pays 0 and 1, its follower `mail`, and the repairs of an operator. */
import { Client } from '@grpc/grpc-js';
import type { JobInput } from '../../../services/job-client/index.ts';
import { durable } from '../../../services/task-tracker/index.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { Payouts, type RunnersOf, task } from './payouts.ts';
import { minuteMs } from './stage.ts';
import { dayMs, timeOf } from './office.ts';

export type Job = Partial<JobInput>;
type Backfilled = ResponseOf<'ScheduleService/BackfillSchedule'>;

export const onlyFailed = { only_failed: true };
const nightly = { cron_expression: '1 0 * * *', time_zone: 'UTC', data_period: { unit: 'DAY' } } as const;
export const plain: Job = { type: 'pay', payload: '0' };
export const shards: Job = { type: 'shard', sharding: { count: 2 } };
export const flow = (optional = false): Job => ({
  workflow: {
    steps: [
      { name: 's0', job: { type: 'pay', payload: '0' } },
      { name: 's1', job: { type: 'pay', payload: '1' }, after: ['s0'], optional },
    ],
  },
});
const runners: RunnersOf = (pay) => ({
  shard: ({ shard, signal }) => pay(`${shard?.index ?? 0}`).then(() => signal.throwIfAborted()),
  batch: async ({ addParts }) => {
    await addParts(['0', '1'].map((payload) => ({ name: `p${payload}`, type: 'pay', payload })));
  },
  flaky: ({ period, attempt }) => (attempt === 1 ? Promise.reject(new Error('busy')) : pay(period?.date ?? '')),
  hooked: { before: () => pay('0'), run: () => pay('1') },
  durable: durable(async ({ step, addParts }) => {
    await step('first', () => pay('0'));
    await addParts([{ name: 'second', type: 'pay', payload: '1' }]);
  }),
  day: ({ period }) => pay(period?.date ?? ''),
  saving: async ({ checkpoint, save }) => {
    if (!checkpoint) await pay('0').then(() => save('paid'));
    await pay('1');
  },
});

export async function open(job: Job): Promise<Payouts> {
  const bank = await Payouts.start(runners);
  const { stage } = bank;
  const mail = { task_id: 'mail', type: 'pay', payload: 'mail', cron_expression: '@never' };
  await bank.startWorker();
  await bank.startWorker([], 'far');
  for (const each of [job, mail]) await stage.during(stage.client.submit({ ...task, ...nightly, ...each }));
  return bank;
}

/** Plays the first night while some payments are broken or slow. Returns the id of its run. */
export async function night(job: Job, names: string[], how: 'broken' | 'slow' = 'broken'): Promise<[Payouts, string]> {
  const bank = await open(job);
  for (const name of names) bank[how].add(name);
  await bank.stage.advance(2 * minuteMs);
  bank.repair();
  return [bank, (await bank.stage.during(bank.stage.client.get(task))).instance_id];
}

export async function backfill({ stage }: Payouts, days = 0, instance_id = ''): Promise<Backfilled> {
  const request = { ...task, time_from: timeOf('01-01') - days * dayMs, instance_id };
  const [client, name] = [openClient(Client, stage.address), 'ScheduleService/BackfillSchedule' as const];
  const reply = await stage.during(answerOf((answer) => startCall(client, { name, request }, Infinity, answer)));
  await stage.advance(1_000);
  return reply as Backfilled;
}

/** Returns the id of the run, or the refusal. */
export async function trigger({ stage }: Payouts, fields: object = {}): Promise<string> {
  const call = stage.client.schedules.trigger({ ...task, ...fields });
  const said = await stage.during(call).then(({ instance_id: id }) => id, String);
  await stage.advance(1_000);
  return said;
}

/** Returns the work that a trigger would repeat. */
export async function earlierWork({ stage }: Payouts): Promise<object[]> {
  const [client, name] = [openClient(Client, stage.address), 'ScheduleService/PreviewTrigger' as const];
  const reply = await stage.during(answerOf((answer) => startCall(client, { name, request: task }, Infinity, answer)));
  return (reply as { work: object[] }).work;
}

/** Starts a run while the group is paused, and cancels it. */
export async function withdrawn({ stage }: Payouts, start: () => Promise<string>): Promise<string> {
  await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: true }));
  const id = await start();
  await stage.during(stage.client.cancel({ node_group: 'a', instance_id: id }));
  await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: false }));
  return id;
}
