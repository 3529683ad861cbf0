/*
 * The options of a job that every library has [operates]. The action `options` makes, in GROUP-idle and with the typed API of
 * the library, one job or schedule of the type `bill` for each row below. Its task id is the name of the row, its payload
 * {"order":1}, and its options are those that the row's fields show. It returns "made". The calendar `work-days` exists.
 */
import { expect } from 'vitest';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const hour = 3_600_000;
const newYear2040 = Date.parse('2040-01-01T00:00:00Z');

const jobs: Record<string, object> = {
  priority: { priority: 7 },
  at: { trigger_time: newYear2040 },
  backoff: {
    max_retry_times: 4,
    retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: 1_000, max_delay: 60_000, jitter: 0.25 },
  },
  'retry-delay': { max_retry_times: 1, retry_policy: { delay: 5_000 } },
  timeout: { execution_timeout: 90_000 },
  'start-within': { start_within: hour },
  'at-most-once': { on_worker_loss: 'ON_WORKER_LOSS_FAIL' },
  'max-lost': { max_lost: 5 },
  key: { limit_key: '客户 7' },
  // It has the request id "order/7", which is stored beside the job.
  'request-id': {},
  texts: { title: 'Rechnung März', description: 'For the tax office' },
  params: { ext_params: { region: 'eu' } },
  replace: { replace_on_exist: true },
  ignore: { ignore_on_exist: true },
  // It is due in two hours.
  debounce: { replace_on_exist: true, max_debounce: 3 * hour },
  'result-to': { need_feedback: true, submit_node_group: 'shop' },
  tags: { placement: { tags: ['gpu'] } },
  shards: { sharding: { count: 3 } },
  broadcast: { sharding: { broadcast: true } },
};

const schedules: Record<string, object> = {
  nightly: {
    cron_expression: '30 1 * * *',
    time_zone: 'Asia/Shanghai',
    priority: 1,
    data_period: { unit: 'PERIOD_UNIT_DAY' },
    calendar: { name: 'work-days', shift: 'CALENDAR_SHIFT_NEXT' },
  },
  'fixed-delay': { repeat_interval: hour, repeat_mode: 'REPEAT_MODE_FIXED_DELAY' },
  limited: { repeat_interval: hour, start_time: newYear2040, end_time: newYear2040 + 24 * hour },
  serial: {
    repeat_interval: hour,
    blocking_policy: { strategy: 'BLOCKING_STRATEGY_SERIAL' },
    misfire_policy: { action: 'MISFIRE_ACTION_SKIP' },
  },
};

/** The action also submits this workflow, with the task id `workflow`. Steps without a wait are jobs of `bill`. */
const steps = [
  { name: 'charge', job: { type: 'bill' } },
  {
    name: 'review',
    job: { wait: { approval: true, text: 'Ship it?', timeout: hour } },
    after: [{ step: 'charge', conditions: [{ path: 'total', above: 100 }] }],
  },
  {
    name: 'paid',
    job: { wait: { signal: 'paid', timeout: 2 * hour } },
    after: [{ step: 'charge', conditions: [{ path: 'total', equals: '2' }] }],
  },
  { name: 'pause', job: { wait: { timeout: 60_000 } }, after: [{ step: 'paid' }] },
  {
    name: 'refund',
    job: { type: 'bill' },
    after: [{ step: 'review', when: 'EDGE_WHEN_FAILURE' }],
    undone_steps: ['charge'],
  },
];

async function play(stage: Stage): Promise<void> {
  const { client } = stage;
  const named = (task_id: string): { node_group: string; task_id: string } => ({
    node_group: `${stage.group}-idle`,
    task_id,
  });
  await client.calendars.put({ name: 'work-days', rules: [{ days: ['SAT-SUN'] }] });
  const before = Date.now();
  expect(await stage.run('options', { do: 'options' })).toBe('SUCCEEDED: made');

  const stored = { type: 'bill', payload: Buffer.from('{"order":1}') };
  for (const [task, fields] of Object.entries(jobs))
    expect((await client.get(named(task))).job).toMatchObject({ task_id: task, ...stored, ...fields });
  const requested = await client.get({ node_group: `${stage.group}-idle`, request_id: 'order/7' });
  expect(requested.job?.task_id).toBe('request-id');
  const { due_at: dueAt } = await client.get(named('debounce'));
  expect(dueAt).toBeGreaterThanOrEqual(before + 2 * hour);
  expect(dueAt).toBeLessThanOrEqual(Date.now() + 2 * hour);
  for (const [task, fields] of Object.entries(schedules))
    expect((await client.schedules.get(named(task))).job).toMatchObject({ task_id: task, ...stored, ...fields });
  expect((await client.get(named('workflow'))).job?.workflow?.steps).toMatchObject(steps);
}

export const optionCases: Case[] = [
  { name: 'has each option of a job, a schedule and a workflow', needs: ['operates'], play },
];
