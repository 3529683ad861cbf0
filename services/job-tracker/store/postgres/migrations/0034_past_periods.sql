-- Additive: a tracker of the former release does not read the table.

-- The periods of the schedule of a task that ended last with any; see findPastPeriods.
CREATE TABLE lts.past_periods (
  group_id int NOT NULL,
  task_id text COLLATE "C" NOT NULL,
  ended_at bigint NOT NULL,
  periods text NOT NULL,
  PRIMARY KEY (group_id, task_id)
);

CREATE INDEX past_periods_ended ON lts.past_periods (group_id, ended_at);
