/** The row types of functions/types.sql, which describes them. A test compares both lists. */
import type { RowType } from './row-bytes.ts';

export const workerNameRow = {
  node_id: 'text',
  incarnation: 'text',
} as const satisfies RowType;

export const admitRow = {
  ord: 'integer',
  part: 'integer',
  group_index: 'integer',
  client_index: 'integer',
  id: 'uuid',
  task_id: 'text',
  type: 'text',
  policy: 'text',
  limit_key: 'text',
  demand: 'text',
  start_within: 'bigint',
  max_debounce: 'bigint',
  priority: 'integer',
  due_at: 'bigint',
  created_at: 'bigint',
  job_offset: 'integer',
  job_length: 'integer',
  fence: 'bigint',
  worker_index: 'integer',
  is_client_id: 'boolean',
  replaces: 'boolean',
  ignores: 'boolean',
  waits_in_line: 'boolean',
  is_same_type_only: 'boolean',
  is_from_failstore: 'boolean',
  is_ahead: 'boolean',
} as const satisfies RowType;

export const handRow = {
  ord: 'integer',
  part: 'integer',
  seq: 'bigint',
  attempt: 'bigint',
  fence: 'bigint',
  worker_index: 'integer',
  assigned_at: 'bigint',
  wants_job: 'boolean',
  is_reassign: 'boolean',
  is_ahead: 'boolean',
  policy: 'text',
} as const satisfies RowType;

export const attemptEndRow = {
  ord: 'integer',
  part: 'integer',
  seq: 'bigint',
  attempt: 'bigint',
  outcome: 'smallint',
  end_cause: 'smallint',
  message: 'text',
  result: 'text',
  lines: 'text',
  truncated: 'boolean',
  started_at: 'bigint',
  ended_at: 'bigint',
  final_state: 'smallint',
  due_at: 'bigint',
  retry_times: 'bigint',
  lost_times: 'bigint',
  is_hand_over: 'boolean',
  outlives_schedule: 'boolean',
  is_returned: 'boolean',
  policy: 'text',
  demand: 'text',
} as const satisfies RowType;

export const fireTimeRow = {
  id: 'uuid',
  task_key: 'text',
  scheduled_at: 'bigint',
  state: 'smallint',
  fence: 'bigint',
  worker_index: 'integer',
  job: 'bytea',
  policy: 'text',
  demand: 'text',
  message: 'text',
} as const satisfies RowType;

export const firingRow = {
  ord: 'integer',
  part: 'integer',
  sched: 'bigint',
  version: 'bigint',
  from_at: 'bigint',
  next_at: 'bigint',
  is_over: 'boolean',
  at: 'bigint',
  counted: 'integer',
  last_counted_at: 'bigint',
  ran: 'text',
  ran_last_at: 'bigint',
  periods_from: 'text',
  periods_to: 'text',
  times: fireTimeRow,
} as const satisfies RowType;

export const enrollingRow = {
  ord: 'integer',
  part: 'integer',
  group_index: 'integer',
  client_index: 'integer',
  id: 'uuid',
  task_id: 'text',
  type: 'text',
  policy: 'text',
  limit_key: 'text',
  demand: 'text',
  start_within: 'bigint',
  priority: 'integer',
  created_at: 'bigint',
  plan: 'text',
  next_at: 'bigint',
  job: 'bytea',
  is_client_id: 'boolean',
  needs_feedback: 'boolean',
  replaces: 'boolean',
  is_from_failstore: 'boolean',
  is_suspended: 'boolean',
} as const satisfies RowType;

export const otherRow = {
  ord: 'integer',
  kind: 'text',
  part: 'integer',
  group_index: 'integer',
  args: 'jsonb',
  value: 'text',
} as const satisfies RowType;

export const roundRow = {
  admits: admitRow,
  jobs: 'bytea',
  has_keyed_starts: 'boolean',
  hands: handRow,
  ends: attemptEndRow,
  fires: firingRow,
  enrolls: enrollingRow,
  others: otherRow,
} as const satisfies RowType;
