// The part of the Node.js test program that option-cases.ts and operate-cases.ts specify.
import { existsSync } from 'node:fs';
import { z } from 'zod';
import { JobClient, type JobClientOptions } from '../../../../services/job-client/index.ts';
import { DoNotRetry, durable, type Runner, type RunnerContext } from '../../../../services/task-tracker/index.ts';
import { jobType } from '../../../../services/task-tracker/job-type.ts';

type Action = { do: string; text: string; count: number };
type Note = (event: string, context: Pick<RunnerContext, 'job' | 'attempt'>) => void;

const payload = z.object({ order: z.int() });
const billIn = (node_group: string) =>
  jobType({ type: 'bill', node_group, payload, result: z.object({ total: z.int() }) });
const inboxIn = (node_group: string) => jobType({ type: 'inbox', node_group, payload });
const order = { order: 1 };

export function operatedRunners(group: string, effects: string, note: Note): Record<string, Runner> {
  return {
    ...billIn(group).runner(({ order: number }, context) => {
      note('start', context);
      context.log.info(`charging ${number}`);
      if (!existsSync(`${effects}.pay-${number}`)) throw new DoNotRetry('declined');
      note('done', context);
      return { total: 2 * number };
    }),
    ...inboxIn(group).runner(
      durable(async ({ order: number }, context) => {
        const items = [await context.receive('first', 'item'), await context.receive('second', 'item')];
        note('done', context);
        return items.reduce((sum, item) => sum + Number(item.value), number);
      }),
    ),
  };
}

async function makeOptions(client: JobClient, node_group: string): Promise<string> {
  const bill = billIn(node_group);
  const newYear = Temporal.Instant.from('2040-01-01T00:00:00Z');
  const jobs: Record<string, Parameters<typeof bill.job>[1]> = {
    priority: { priority: 7 },
    at: { trigger_time: newYear },
    backoff: { max_retry_times: 4, retry_policy: { law: 'EXPONENTIAL', delay: '1s', max_delay: '1m', jitter: 0.25 } },
    'retry-delay': { max_retry_times: 1, retry_policy: { delay: '5s' } },
    timeout: { execution_timeout: '90s' },
    'start-within': { start_within: '1h' },
    'at-most-once': { on_worker_loss: 'FAIL' },
    'max-lost': { max_lost: 5 },
    key: { limit_key: '客户 7' },
    'request-id': { request_id: 'order/7' },
    texts: { title: 'Rechnung März', description: 'For the tax office' },
    params: { ext_params: { region: 'eu' } },
    replace: { replace_on_exist: true },
    ignore: { ignore_on_exist: true },
    debounce: { delay: '2h', replace_on_exist: true, max_debounce: '3h' },
    'result-to': { need_feedback: true, submit_node_group: 'shop' },
    tags: { placement: { tags: ['gpu'] } },
    shards: { sharding: { count: 3 } },
    broadcast: { sharding: { broadcast: true } },
  };
  const schedules: typeof jobs = {
    nightly: {
      cron_expression: '30 1 * * *',
      time_zone: 'Asia/Shanghai',
      priority: 1,
      data_period: { unit: 'DAY' },
      calendar: { name: 'work-days', shift: 'NEXT' },
    },
    'fixed-delay': { repeat_interval: '1h', repeat_mode: 'FIXED_DELAY' },
    limited: { repeat_interval: '1h', start_time: newYear, end_time: newYear.add({ hours: 24 }) },
    serial: { repeat_interval: '1h', blocking_policy: { strategy: 'SERIAL' }, misfire_policy: { action: 'SKIP' } },
  };
  for (const [task_id, options] of Object.entries(jobs)) await client.submit(bill.job(order, { task_id, ...options }));
  for (const [task_id, options] of Object.entries(schedules))
    await client.schedules.put(bill.job(order, { task_id, ...options }));
  const job = { type: 'bill', payload_json: order };
  const total = (condition: object) => [{ step: 'charge', conditions: [{ path: 'total', ...condition }] }];
  await client.submit({
    task_id: 'workflow',
    node_group,
    workflow: {
      steps: [
        { name: 'charge', job },
        {
          name: 'review',
          job: { wait: { approval: true, text: 'Ship it?', timeout: '1h' } },
          after: total({ above: 100 }),
        },
        { name: 'paid', job: { wait: { signal: 'paid', timeout: '2h' } }, after: total({ equals: 2 }) },
        { name: 'pause', job: { wait: { timeout: '1m' } }, after: 'paid' },
        { name: 'refund', job, after: [{ step: 'review', when: 'FAILURE' }], undoes: ['charge'] },
      ],
    },
  });
  return 'made';
}

async function apply(client: JobClient, owner: string, { text, count }: Action): Promise<string> {
  const jobs = [billIn(text).job(order, { task_id: 'yearly', cron_expression: '0 0 1 1 *' })];
  const { superseded, changes } = await client.apply({ owner, revision: count, jobs });
  const lines = changes.map(({ outcome, node_group }) => `${outcome.replace('DEFINITION_OUTCOME_', '')} ${node_group}`);
  return superseded ? 'superseded' : lines.toSorted().join();
}

/** Does an action of the two files. */
export async function operate(options: JobClientOptions, context: RunnerContext, action: Action): Promise<unknown> {
  await using client = new JobClient(options);
  const { text, count } = action;
  const node_group = context.job.nodeGroup;
  const bill = billIn(node_group);
  const monthly = { node_group, task_id: 'monthly', period: text };
  const actions: Record<string, () => Promise<unknown>> = {
    options: () => makeOptions(client, `${node_group}-idle`),
    failed: async () => {
      const filter = { node_group, type: 'bill', limit_key: text, page_size: 1_000 };
      const { instances } = await client.list({ ...filter, failure_state: 'OPEN' });
      return instances
        .map((run) => bill.payload(run).order)
        .toSorted((a, b) => a - b)
        .join();
    },
    'retry-all': async () => (await client.retry({ node_group, type: 'bill', limit_key: text })).jobs.length,
    retry: async () => {
      const [retried] = (await client.retry({ instance_id: text })).jobs;
      return bill.result(await client.wait({ instance_id: retried?.new_instance_id ?? '' })).total;
    },
    'cancel-all': async () =>
      (await client.cancel({ node_group, type: 'bill', limit_key: text, with_parts: true })).instance_count,
    logs: async () => (await client.logs({ instance_id: text })).map((line) => line.text).join(),
    rest: () => context.restKey('1h').then(() => 'rests'),
    send: async () =>
      (await client.messages.sendOrStart(inboxIn(node_group).job({ order: 100 }, { task_id: text }), 'item', count))
        .instance_id,
    trigger: async () => (await client.schedules.trigger(monthly)).instance_id,
    backfill: async () => (await client.schedules.backfill(monthly)).instance_ids.length,
    apply: () => apply(client, node_group, action),
  };
  return await actions[action.do]?.();
}
