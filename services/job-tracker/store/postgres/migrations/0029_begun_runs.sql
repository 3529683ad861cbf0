-- A run between two workers keeps its place; see NextAttempt in transitions.ts.
-- Additive: trackers of the former release reach the columns and the index only through functions.

ALTER TABLE lts.live
  ADD COLUMN is_handed_over boolean,
  -- Time beyond which no replacement postpones the task.
  ADD COLUMN due_by bigint;

-- The expressions are the phase and the rank of lts.key_runs.
DROP INDEX lts.live_key;
CREATE INDEX live_key ON lts.live (
  group_id, limit_key,
  (CASE WHEN state >= 3 OR is_handed_over THEN 4 WHEN state = 2 THEN 3 WHEN due_at = 8640000000000001 THEN 2 WHEN attempts > 0 THEN 1 ELSE 0 END),
  (priority - CASE WHEN attempts > 0 THEN 4294967296 ELSE 0 END), seq
) WHERE limit_key IS NOT NULL;

DROP FUNCTION IF EXISTS lts.key_phase(smallint, bigint, int);
-- Its column priority, which only lts.give_turns reads, gets wider. Both are replaced in the same transaction.
DROP FUNCTION IF EXISTS lts.key_runs(int, text, text, bigint);
-- It gets a further argument. Only functions call it.
DROP FUNCTION IF EXISTS lts.is_spared(text, text, int);
