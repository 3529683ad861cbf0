-- Limits per key; see key-store.ts. A run that is held by its key has the state 1 and the due_at 8640000000000001.
-- Additive: trackers of the former release store no keys.

ALTER TABLE lts.live ADD COLUMN limit_key text COLLATE "C";

-- The expression is lts.key_phase: 0 not due, 1 waits for its retry, 2 held, 3 ready, 4 running.
CREATE INDEX live_key ON lts.live (
  group_id, limit_key,
  (CASE WHEN state >= 3 THEN 4 WHEN state = 2 THEN 3 WHEN due_at = 8640000000000001 THEN 2 WHEN attempts > 0 THEN 1 ELSE 0 END),
  priority, seq
) WHERE limit_key IS NOT NULL;

-- One row for each key that has own limits, spent starts, or a turn to come. The key '' has the limits for all keys.
CREATE TABLE lts.limit_key (
  group_id int NOT NULL,
  part int NOT NULL,
  -- When its bucket of starts is full again.
  full_at double precision,
  wake_at bigint,
  starts_per_second double precision,
  max_running int,
  in_order boolean,
  paused boolean,
  name text NOT NULL COLLATE "C",
  PRIMARY KEY (group_id, name)
) WITH (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 2000, autovacuum_vacuum_cost_delay = 0);

CREATE INDEX limit_key_wake ON lts.limit_key (part, wake_at, group_id, name) WHERE wake_at IS NOT NULL;
CREATE INDEX limit_key_own ON lts.limit_key (group_id, name)
  WHERE (max_running IS NOT NULL OR starts_per_second IS NOT NULL OR in_order IS NOT NULL OR paused IS NOT NULL);

-- It gets a further argument. Only lts.apply_alone calls it, which is replaced in the same transaction.
DROP FUNCTION IF EXISTS lts.promote(bigint, int, bigint, int);
