-- Returns the ids of workers by pairs of node and incarnation. Updates used_at once a day, so that a purge sees who is
-- still in use.
CREATE FUNCTION own.worker_ids(p_names text[], p_used_at bigint) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
  v_ids int[] := ARRAY(
    SELECT (SELECT w.worker_id FROM lts.worker w WHERE w.node_id = p_names[2 * k - 1] AND w.incarnation = p_names[2 * k] AND w.used_at > p_used_at - 86400000)
    FROM generate_series(1, cardinality(p_names) / 2) k);
BEGIN
  IF array_position(v_ids, NULL) IS NULL THEN
    RETURN v_ids;
  END IF;
  INSERT INTO lts.worker AS w (node_id, incarnation, used_at)
  SELECT p_names[2 * k - 1], p_names[2 * k], p_used_at FROM generate_subscripts(v_ids, 1) k WHERE v_ids[k] IS NULL ORDER BY 1, 2
  ON CONFLICT (node_id, incarnation) DO UPDATE SET used_at = greatest(w.used_at, excluded.used_at);
  RETURN ARRAY(
    SELECT (SELECT w.worker_id FROM lts.worker w WHERE w.node_id = p_names[2 * k - 1] AND w.incarnation = p_names[2 * k])
    FROM generate_subscripts(v_ids, 1) k);
END $$;
