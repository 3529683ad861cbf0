-- Checkpoints, signals and sleep; see run-state-store.ts. A row is deleted when its run ends. The values are not in
-- task, whose rows SQLite reads whole to compare their keys.
CREATE TABLE run_state (
  seq INTEGER PRIMARY KEY,
  is_asleep INTEGER NOT NULL DEFAULT 0,
  has_unseen INTEGER NOT NULL DEFAULT 0,
  -- Number of the last save of the current attempt.
  last_save INTEGER NOT NULL DEFAULT 0,
  -- A JSON object.
  signals TEXT,
  checkpoint TEXT
) STRICT;
