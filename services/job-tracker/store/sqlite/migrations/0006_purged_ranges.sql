-- Retention removes arrivals range by range. What is then still to be kept stays where it is, and is found by its end.

-- Up to this arrival all is gone but what lives and what is in outlived.
ALTER TABLE counter ADD COLUMN purged_seq INTEGER NOT NULL DEFAULT 0;

CREATE TABLE outlived (
  ended_at INTEGER NOT NULL,
  seq INTEGER NOT NULL,
  PRIMARY KEY (ended_at, seq)
) STRICT, WITHOUT ROWID;

-- Suspended schedules are few: to list them must not take a look at all.
CREATE INDEX schedule_suspended ON schedule (group_id, task_id) WHERE active = 0;
