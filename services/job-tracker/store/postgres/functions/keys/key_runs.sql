-- Returns the first runs of a key in a phase, or all with the limit NULL. priority is rankInKey of common/key-turn.ts.
-- The planner inlines this function, and then finds the expressions of the index live_key.
CREATE FUNCTION own.key_runs(p_group int, p_key text, p_phase text, p_limit bigint)
RETURNS TABLE (at tid, priority bigint, seq bigint, id uuid) LANGUAGE sql STABLE AS $$
  SELECT ctid, priority - CASE WHEN attempts > 0 THEN 4294967296 ELSE 0 END AS rank, seq, id FROM lts.live
  WHERE group_id = p_group AND limit_key = p_key
    AND CASE WHEN state >= ${EXECUTING} OR is_handed_over THEN 4 WHEN state = ${READY} THEN 3 WHEN due_at = 8640000000000001 THEN 2 WHEN attempts > 0 THEN 1 ELSE 0 END
      = array_position(ARRAY['notDue', 'retrying', 'held', 'ready', 'running'], p_phase) - 1
  ORDER BY rank, seq LIMIT p_limit
$$;
