// The jobs of the fixtures, as lines for `lts job submit --file`. The default node_group is `work`.

/** A job as JSON: the fields of lts.v1.Job. */
export type Line = Record<string, unknown> & { task_id: string };

/** The start of 2090, which is later than any test. */
const farAway = Date.UTC(2090, 0, 1);
/** A time after the creation of the fixtures and before any test. */
const soon = Date.now() + 300_000;

/** One job ends as LOST when its worker is killed, and one schedule has times without a tracker. */
export const lostAndMissed: Line[] = [
  { task_id: 'lost', node_group: 'lossy', type: 'gated', on_worker_loss: 'ON_WORKER_LOSS_FAIL' },
  {
    task_id: 'missed',
    node_group: 'nobody',
    repeat_interval: 500,
    repeat_count: 6,
    misfire_policy: { action: 'MISFIRE_ACTION_SKIP', threshold: 100 },
  },
];

const owed = { need_feedback: true, submit_node_group: 'billing' };

/** Life of the brief schedules. It includes the start of the command that submits them. */
export const briefMs = 15_000;

/** A schedule that fires a few times during a long run, and ends before its runs. */
function brief(task_id: string, strategy: string): Line {
  const blocking_policy = { strategy: `BLOCKING_STRATEGY_${strategy}` };
  const end_time = Date.now() + briefMs;
  return { task_id, type: 'gated', repeat_interval: 500, repeat_count: -1, end_time, blocking_policy };
}

/** First jobs. Their times count from now. */
export const jobs = (): Line[] => [
  {
    task_id: 'succeeded',
    type: 'done',
    payload_json: { text: 'naïve 日本語 🚀' },
    ext_params: { day: 'monday', empty: '' },
    ...owed,
  },
  {
    task_id: 'bytes',
    type: 'done',
    payload: Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)).toString('base64'),
    content_type: 'application/octet-stream',
    priority: -5,
  },
  { task_id: 'failed', type: 'fail', max_retry_times: 1, retry_policy: { delay: 1 }, ...owed },
  { task_id: 'retried-later', type: 'fail-once', max_retry_times: 3, retry_policy: { delay: 300_000 } },
  {
    task_id: 'retried-by-a-list',
    type: 'fail-once',
    max_retry_times: 3,
    retry_policy: { law: 'RETRY_LAW_LIST', delays: [301_000, 1] },
  },
  { task_id: 'executing', type: 'gated', execution_timeout: 3_600_000 },
  { task_id: 'result-kept', type: 'gated', ...owed },
  { task_id: 'cancelling', type: 'gated' },
  { task_id: 'timed', type: 'done', trigger_time: soon },
  { task_id: 'far-away', type: 'done', trigger_time: farAway },
  { task_id: 'cancelled', type: 'done', trigger_time: farAway },
  { task_id: 'replaced', type: 'done', trigger_time: farAway },
  { task_id: 'ready 2', node_group: 'idle', type: 'done', priority: 200 },
  { task_id: 'ready 1', node_group: 'idle', type: 'done', priority: 1, max_lost: 7 },
  brief('discards', 'DISCARD_LATER'),
  brief('queues', 'SERIAL'),
  brief('covers', 'COVER_EARLY'),
  { task_id: 'over', type: 'done', repeat_interval: 1_000, repeat_count: 2 },
];

/** Jobs to submit when `jobs` have reached their final states. */
export const further: Line[] = [
  { task_id: 'executing', type: 'done', payload_text: 'behind the run' },
  { task_id: 'replaced', type: 'done', trigger_time: farAway, replace_on_exist: true },
  { task_id: 'held', node_group: 'held', type: 'done' },
];

function cron(name: string, cron_expression: string, fields: object = {}): Line {
  return { task_id: `cron-${name}`, type: 'done', cron_expression, ...fields };
}

function repeat(name: string, repeat_interval: number, fields: object = {}): Line {
  return { task_id: `repeat-${name}`, type: 'done', repeat_interval, repeat_count: -1, trigger_time: soon, ...fields };
}

export const schedules: Line[] = [
  cron('hourly', '0 * * * *', { start_time: soon, payload_text: 'of a schedule' }),
  cron('quartz', '0 30 2 L * ?', {
    cron_dialect: 'CRON_DIALECT_QUARTZ',
    time_zone: 'Europe/Berlin',
    dst_gap: 'DST_GAP_POLICY_RUN_BEFORE',
    dst_overlap: 'DST_OVERLAP_POLICY_SECOND',
  }),
  cron('spread', 'H H * * *', { start_time: soon }),
  cron('far-away', '@daily', { start_time: farAway, end_time: farAway + 7 * 86_400_000 }),
  cron('suspended', '* * * * * ?', { start_time: soon }),
  cron('deleted', '0 0 * * *'),
  repeat('skips', 2_000, { misfire_policy: { action: 'MISFIRE_ACTION_SKIP' } }),
  repeat('all', 60_000, {
    misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', threshold: 5_000, newest: 3, window: 86_400_000 },
    blocking_policy: { strategy: 'BLOCKING_STRATEGY_SERIAL', limit: 10 },
  }),
  repeat('beside', 60_000, {
    rely_on_prev_cycle: false,
    blocking_policy: { strategy: 'BLOCKING_STRATEGY_CONCURRENT', limit: 2 },
  }),
  repeat('counted', 60_000, { repeat_count: 3, blocking_policy: { strategy: 'BLOCKING_STRATEGY_COVER_EARLY' } }),
  repeat('delay', 60_000, { repeat_mode: 'REPEAT_MODE_FIXED_DELAY' }),
  repeat('begun', 3_600_000, { repeat_count: 5, trigger_time: 0 }),
  repeat('window', 900_000, {
    trigger_time: 0,
    start_time: soon,
    time_zone: 'America/New_York',
    daily_window: { from: '22:00', to: '06:00', weekdays: [1, 2, 3, 4, 5] },
  }),
];

/** Jobs that a gateway accepts without a tracker. */
export const keptByGateway: Line[] = [
  { task_id: 'gateway-kept', type: 'done', payload_text: 'kept', ...owed },
  { task_id: 'gateway-kept-schedule', type: 'done', repeat_interval: 100, repeat_count: 2 },
];
