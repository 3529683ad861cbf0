import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { JobFieldName } from '../../../shared/job/job-field.ts';
import { minuteMs, startTime } from '../../harness/played/stage.ts';

/** A setting, with the circumstances in which it should make a difference. */
export interface Probe {
  /** The job that it is compared with. */
  base?: Job;
  setting: Job;
  /** Whether the runner throws. */
  fails?: true;
  /** Whether the job is submitted again while it waits, and while it runs. */
  isDuplicated?: true;
  /** Whether the job gets a message while it runs. */
  isMessaged?: true;
  /** A job of the same task that is submitted first. */
  earlier?: Job;
}

/** Stands in the values that a script or a server must get. */
export const mark = '2077';

const retried = (policy: NonNullable<Job['retry_policy']>, change: typeof policy): Probe => ({
  base: { max_retry_times: 2, retry_policy: policy },
  setting: { retry_policy: { ...policy, ...change } },
  fails: true,
});
const laws = [{}, { law: 'RETRY_LAW_EXPONENTIAL' }, { law: 'RETRY_LAW_LIST', delays: [2 * minuteMs] }] as const;
const later = startTime + 20 * minuteMs;

const alone: Job = {
  ...{ title: mark, description: mark, type: mark, payload: Buffer.from(mark), ext_params: { key: mark }, priority: 7 },
  ...{ trigger_time: later, start_within: minuteMs, limit_key: 'paused', submit_node_group: 'app', suspended: true },
  ...{ execution_timeout: minuteMs, on_worker_loss: 'ON_WORKER_LOSS_FAIL', max_lost: 1, followers: ['follower'] },
  ...{
    cron_expression: '@monthly',
    cron_dialect: 'CRON_DIALECT_NODE',
    time_zone: 'Asia/Tokyo',
    rely_on_prev_cycle: false,
  },
  ...{ dst_gap: 'DST_GAP_POLICY_SKIP', dst_overlap: 'DST_OVERLAP_POLICY_BOTH', start_time: later, end_time: later },
  ...{ repeat_interval: 99 * minuteMs, repeat_count: 9, repeat_mode: 'REPEAT_MODE_FIXED_DELAY' },
  misfire_policy: { action: 'MISFIRE_ACTION_SKIP' },
  blocking_policy: { strategy: 'BLOCKING_STRATEGY_SERIAL' },
  daily_window: { from: '10:00', to: '12:00' },
  calendar: { name: 'days' },
  data_period: { from: Date.UTC(Number(mark), 0), until: Date.UTC(Number(mark), 1) },
  ...{ payload_text: mark, delay: '20m' },
  placement: { tags: ['none'] },
  sharding: { parameters: [mark] },
  secrets: ['NONE'],
  script: { program: 'echo', arguments: [mark] },
  web_call: { url: 'http://127.0.0.1/' },
  grpc_call: { address: '127.0.0.1:1', method: 'a.B/C' },
  wait: { timeout: 20 * minuteMs },
  workflow: { steps: [{ name: 'other', job: { type: 'other' } }] },
};

export const probes: readonly Probe[] = [
  ...Object.entries(alone).map(([field, value]) => ({ setting: { [field]: value as unknown } })),
  { base: { payload: Buffer.from('x') }, setting: { content_type: `application/protobuf; v=${mark}` } },
  { base: { submit_node_group: 'app' }, setting: { need_feedback: true } },
  { base: { need_feedback: true, submit_node_group: 'nobody' }, setting: { submit_node_group: 'app' } },
  ...[{ threads: 1 }, { fetch_size: 1 }, { pause: minuteMs }, { windows: ['12:00-13:00'] }].map((stream) => ({
    setting: { stream },
  })),
  { base: { cron_expression: '0 0 1 1 *' }, setting: { cron_expression: '0 0 1 1 *; 20 0 1 1 *' } },
  { base: { cron_expression: '@never' }, setting: { cron_expression: '@reboot' } },
  { setting: { follows_all: ['nobody'] } },
  { setting: { max_retry_times: 1 }, fails: true },
  { base: { max_retry_times: 1 }, setting: { retry_policy: { delay: minuteMs } }, fails: true },
  ...laws.flatMap((law) =>
    [{ delay: minuteMs }, { delays: [minuteMs] }, { max_delay: 30_000 }].map((change) =>
      retried(structuredClone(law) as object, change),
    ),
  ),
  { setting: { replace_on_exist: true }, isDuplicated: true },
  { base: { replace_on_exist: true }, setting: { warn_other_type: true }, earlier: { type: 'other' } },
  { base: { replace_on_exist: true }, setting: { same_type_only: true }, earlier: { type: 'other' } },
  { base: { replace_on_exist: true }, setting: { request_id: mark }, isDuplicated: true },
  { setting: { passes_messages: true }, isMessaged: true },
  { setting: { ignore_on_exist: true }, isDuplicated: true },
  { base: { trigger_time: later }, setting: { max_debounce: minuteMs }, isDuplicated: true },
  { base: { trigger_time: later, replace_on_exist: true }, setting: { max_debounce: minuteMs }, isDuplicated: true },
  ...[{ text: 'Pay?' }, { succeed_on_timeout: true }].map((change) => ({
    base: { wait: { signal: 'paid', timeout: minuteMs } },
    setting: { wait: { signal: 'paid', timeout: minuteMs, ...change } },
  })),
];

/** Fields that only say which job it is, or who has made it. */
export const names: readonly JobFieldName[] = [
  'task_id',
  'original_task_id',
  'whole_payload',
  'node_group',
  'instance_id',
  'trace_parent',
  'trace_state',
  'baggage',
];
