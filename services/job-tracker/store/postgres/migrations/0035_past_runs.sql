-- Additive: a tracker of the former release does not read the table.

-- The last runs of an ended schedule, and whether more may be stored; see PastPeriods.
ALTER TABLE lts.past_periods ADD COLUMN last_runs text, ADD COLUMN may_have_runs boolean NOT NULL DEFAULT true;

CREATE INDEX past_periods_with_runs ON lts.past_periods (group_id, task_id) WHERE may_have_runs;
