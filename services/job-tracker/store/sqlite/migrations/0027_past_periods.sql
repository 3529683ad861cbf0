-- The periods of the schedule of a task that ended last with any; see findPastPeriods.
CREATE TABLE past_periods (
  group_id INTEGER NOT NULL,
  task_id TEXT NOT NULL,
  ended_at INTEGER NOT NULL,
  periods TEXT NOT NULL,
  PRIMARY KEY (group_id, task_id)
) STRICT;

CREATE INDEX past_periods_ended ON past_periods (group_id, ended_at);
