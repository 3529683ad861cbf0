-- Returns the ids of workers by name. Updates used_at once a day, so that a purge sees who is still in use.
CREATE FUNCTION own.worker_ids(p_names own.worker_name[], p_used_at bigint) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
  v_ids int[] := ARRAY(
    SELECT (SELECT w.worker_id FROM lts.worker w WHERE w.node_id = n.node_id AND w.incarnation = n.incarnation AND w.used_at > p_used_at - 86400000)
    FROM unnest(p_names) n);
BEGIN
  IF array_position(v_ids, NULL) IS NULL THEN
    RETURN v_ids;
  END IF;
  INSERT INTO lts.worker AS w (node_id, incarnation, used_at)
  SELECT n.node_id, n.incarnation, p_used_at FROM unnest(p_names) WITH ORDINALITY n WHERE v_ids[n.ordinality] IS NULL ORDER BY 1, 2
  ON CONFLICT (node_id, incarnation) DO UPDATE SET used_at = greatest(w.used_at, excluded.used_at);
  RETURN ARRAY(SELECT (SELECT w.worker_id FROM lts.worker w WHERE w.node_id = n.node_id AND w.incarnation = n.incarnation) FROM unnest(p_names) n);
END $$;
