-- The end of very many runs of a task, when its schedule is suspended or deleted, or the task is cancelled, takes several
-- commits. Additive: trackers of the former release go on, and end all of them at once. One that takes a partition over in
-- between knows nothing of what is left, and hands it out until a tracker of this release takes it. This file is frozen:
-- changes come as further numbered files.

-- Runs of a task that are to end. The row goes with the last of them; until then their owner hands out none of the task.
CREATE TABLE lts.left_runs (
  part int NOT NULL,
  group_id int NOT NULL,
  -- 1 suspend, 2 delete, 3 cancel.
  change smallint NOT NULL,
  -- A number between the arrivals before the change and those after it, which are not meant.
  last_seq bigint NOT NULL,
  task_id text NOT NULL COLLATE "C",
  -- The task key with which the next look begins.
  next_key text NOT NULL COLLATE "C",
  PRIMARY KEY (part, group_id, task_id, change)
);
