-- Limits per key; see key-store.ts. A run that is held by its key has the due_at 8640000000000001, in task and in waiting.

-- Of the current instance, if it has a key. key_phase: 0 not due, 1 waits for its retry, 2 held, 3 ready, 4 running.
ALTER TABLE task ADD COLUMN limit_key TEXT;
ALTER TABLE task ADD COLUMN key_phase INTEGER;
ALTER TABLE task ADD COLUMN key_priority INTEGER;

CREATE INDEX task_key ON task (group_id, limit_key, key_phase, key_priority, seq) WHERE limit_key IS NOT NULL;

-- One row for each key that has own limits, spent starts, or a turn to come. The key '' has the limits for all keys.
CREATE TABLE limit_key (
  group_id INTEGER NOT NULL,
  name TEXT NOT NULL,
  part INTEGER NOT NULL,
  max_running INTEGER,
  starts_per_second REAL,
  in_order INTEGER,
  paused INTEGER,
  -- When its bucket of starts is full again.
  full_at REAL,
  wake_at INTEGER,
  PRIMARY KEY (group_id, name)
) STRICT, WITHOUT ROWID;

CREATE INDEX limit_key_wake ON limit_key (part, wake_at) WHERE wake_at IS NOT NULL;
CREATE INDEX limit_key_own ON limit_key (group_id, name)
  WHERE (max_running IS NOT NULL OR starts_per_second IS NOT NULL OR in_order IS NOT NULL OR paused IS NOT NULL);
