-- Returns the phases of the first runs of a key in a range of phases: 1 retrying, 2 held, 3 ready and 4 running. Inlined
-- like own.key_runs, and takes one look into the index for all of them.
CREATE FUNCTION own.key_phases(p_group int, p_key text, p_from int, p_to int, p_limit bigint) RETURNS TABLE (phase int) LANGUAGE sql STABLE AS $$
  SELECT phase FROM lts.live,
    LATERAL (SELECT CASE WHEN state >= ${EXECUTING} OR is_handed_over THEN 4 WHEN state = ${READY} THEN 3 WHEN due_at = 8640000000000001 THEN 2 WHEN attempts > 0 THEN 1 ELSE 0 END AS phase) p
  WHERE group_id = p_group AND limit_key = p_key AND phase BETWEEN p_from AND p_to
  ORDER BY phase LIMIT p_limit
$$;
