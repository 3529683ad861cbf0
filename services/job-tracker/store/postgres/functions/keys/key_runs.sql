-- Returns the first runs of a key in a phase, or all with the limit NULL. Inlined.
CREATE OR REPLACE FUNCTION lts.key_runs(p_group int, p_key text, p_phase text, p_limit bigint)
RETURNS TABLE (at tid, priority int, seq bigint, id uuid) LANGUAGE sql STABLE AS $$
  SELECT ctid, priority, seq, id FROM lts.live
  WHERE group_id = p_group AND limit_key = p_key
    AND lts.key_phase(state, due_at, attempts) = array_position(ARRAY['notDue', 'retrying', 'held', 'ready', 'running'], p_phase) - 1
  ORDER BY priority, seq LIMIT p_limit
$$;
