-- Schedules. This file is frozen: changes come as further numbered files.
--
--   schedule       a live schedule: what was submitted; changes when people change it
--   schedule_next  when it fires next; changes with each fire, so it is narrow
--
-- A schedule that is past, and an ignored submission of one, is kept as an ignored duplicate is: a row of lts.instance
-- that is no instance (answer 2 to 4) with an ended row of state 10. So ids are known in one place, and go with the
-- retention.
--
-- Runs are instances under a task key (#task#time or $task#time, see task-key.ts). A held one waits (state 1) and is due
-- at the end of time.

CREATE SEQUENCE lts.sched;

CREATE TABLE lts.schedule (
  sched bigint PRIMARY KEY,
  version bigint NOT NULL,
  created_at bigint NOT NULL,
  updated_at bigint NOT NULL,
  id uuid NOT NULL UNIQUE,
  -- What it replaced; NULL: it was accepted.
  related_id uuid,
  part int NOT NULL,
  group_id int NOT NULL,
  priority int NOT NULL,
  client_id int,
  needs_feedback boolean NOT NULL,
  -- 1 active, 2 suspended.
  state smallint NOT NULL,
  task_id text NOT NULL COLLATE "C",
  type text NOT NULL COLLATE "C",
  policy text,
  plan text NOT NULL,
  job bytea NOT NULL
) WITH (fillfactor = 90);

ALTER TABLE lts.schedule ALTER COLUMN job SET STORAGE EXTERNAL;

CREATE UNIQUE INDEX schedule_task ON lts.schedule (group_id, task_id);
CREATE INDEX schedule_suspended ON lts.schedule (group_id, task_id) WHERE state = 2;

CREATE TABLE lts.schedule_next (
  sched bigint PRIMARY KEY,
  -- NULL: suspended. The end of time (8640000000000000): active, without a next time.
  next_at bigint,
  last_at bigint,
  fires bigint NOT NULL,
  part int NOT NULL
) WITH (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 2000, autovacuum_vacuum_cost_delay = 0);

CREATE INDEX schedule_next_due ON lts.schedule_next (part, next_at, sched) WHERE next_at IS NOT NULL;

-- Of a run whose schedule was suspended or deleted: it gets no further attempt.
ALTER TABLE lts.live ADD COLUMN is_last boolean;

-- An enroll as it comes in.
CREATE TYPE lts.enrolling AS (
  ord int, id uuid, mine boolean, part int, "group" int, client int, task text, type text, priority int, created bigint, feedback boolean,
  replaces boolean, late boolean, policy text, plan text, next bigint, job text
);
