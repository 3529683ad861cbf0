-- The rows of a commit. commit/rows.ts lists the same fields in the same order, and commit/transition-rows.ts fills them.
-- `ord` is the position of a transition in its batch, from 1. An `…_index` points into the batch's array of such names.

CREATE TYPE own.worker_name AS (node_id text, incarnation text);

CREATE TYPE own.admit AS (
  ord integer,
  part integer,
  group_index integer,
  client_index integer, -- NULL: nobody is owed the result
  id uuid,
  task_id text,
  type text,
  policy text,
  limit_key text,
  demand text,
  start_within bigint,
  max_debounce bigint,
  priority integer,
  due_at bigint,
  created_at bigint,
  job_offset integer, -- in `jobs` of its round
  job_length integer,
  fence bigint, -- NULL: no worker is waiting for it
  worker_index integer,
  is_client_id boolean,
  replaces boolean,
  ignores boolean,
  waits_in_line boolean,
  is_same_type_only boolean,
  is_from_failstore boolean,
  is_ahead boolean -- true or NULL
);

-- A start or a reassign.
CREATE TYPE own.hand AS (
  ord integer,
  part integer,
  seq bigint,
  attempt bigint,
  fence bigint, -- NULL in a reassign
  worker_index integer,
  assigned_at bigint,
  wants_job boolean,
  is_reassign boolean,
  is_ahead boolean, -- true or NULL
  policy text -- NULL keeps the stored one
);

CREATE TYPE own.attempt_end AS (
  ord integer,
  part integer,
  seq bigint,
  attempt bigint,
  outcome smallint,
  end_cause smallint,
  message text,
  result text,
  lines text,
  truncated boolean,
  started_at bigint,
  ended_at bigint,
  final_state smallint, -- NULL: the run continues, as the remaining fields say
  due_at bigint,
  retry_times bigint,
  lost_times bigint,
  is_hand_over boolean,
  outlives_schedule boolean,
  is_returned boolean,
  policy text, -- NULL keeps the old one, and its demand
  demand text
);

-- A run of a fire, or a time that does not run.
CREATE TYPE own.fire_time AS (
  id uuid,
  task_key text,
  scheduled_at bigint,
  state smallint,
  fence bigint,
  worker_index integer,
  job bytea, -- NULL: that of the schedule, as for the policy with its demand
  policy text,
  demand text,
  message text
);

CREATE TYPE own.firing AS (
  ord integer,
  part integer,
  sched bigint,
  version bigint,
  from_at bigint, -- NULL: a trigger, which does not advance the schedule
  next_at bigint,
  is_over boolean,
  at bigint,
  counted integer, -- the number of its runs that count as fires, and the latest of their times
  last_counted_at bigint,
  ran text,
  ran_last_at bigint,
  periods_from text,
  periods_to text,
  times own.fire_time[]
);

CREATE TYPE own.enrolling AS (
  ord integer,
  part integer,
  group_index integer,
  client_index integer,
  id uuid,
  task_id text,
  type text,
  policy text,
  limit_key text,
  demand text,
  start_within bigint,
  priority integer,
  created_at bigint,
  plan text,
  next_at bigint,
  job bytea,
  is_client_id boolean,
  needs_feedback boolean,
  replaces boolean,
  is_from_failstore boolean,
  is_suspended boolean
);

-- Any other transition. `args` has its members by their names in TypeScript. A text of users, such as a checkpoint, is in
-- `value`, because JSON would escape it and refuses lone surrogates.
CREATE TYPE own.other AS (ord integer, kind text, part integer, group_index integer, args jsonb, value text);

-- Transitions that are applied together. commit/rounds.ts says which may share a round.
CREATE TYPE own.round AS (
  admits own.admit[],
  jobs bytea,
  has_keyed_starts boolean, -- an admit has both a key and a fence
  hands own.hand[],
  ends own.attempt_end[],
  fires own.firing[],
  enrolls own.enrolling[],
  others own.other[]
);

-- A row of the result. commit/outcomes.ts describes each kind. `members` has the names of the outcomes in TypeScript.
CREATE TYPE own.outcome AS (
  kind text,
  ord integer,
  members json,
  numbers bigint[],
  id uuid,
  node_group text,
  type text,
  policy text,
  checkpoint text,
  job bytea
);
