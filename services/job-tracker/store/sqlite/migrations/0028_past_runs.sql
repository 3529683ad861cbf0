-- The last runs of an ended schedule, and whether more may be stored; see PastPeriods.
ALTER TABLE past_periods ADD COLUMN last_runs TEXT;
ALTER TABLE past_periods ADD COLUMN may_have_runs INTEGER NOT NULL DEFAULT 1;

CREATE INDEX past_periods_with_runs ON past_periods (group_id, task_id) WHERE may_have_runs = 1;
