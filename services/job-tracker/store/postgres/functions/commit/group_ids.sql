-- Returns the ids of node groups by name. An unknown group is created when its partition is given, and NULL when that
-- is -1.
CREATE FUNCTION own.group_ids(p_names text[], p_parts int[]) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
  v_ids int[] := ARRAY(SELECT (SELECT g.group_id FROM lts.node_group g WHERE g.name = p_names[k]) FROM generate_subscripts(p_names, 1) k);
BEGIN
  IF array_position(v_ids, NULL) IS NULL THEN
    RETURN v_ids;
  END IF;
  INSERT INTO lts.node_group (name, part)
  SELECT p_names[k], p_parts[k] FROM generate_subscripts(p_names, 1) k WHERE v_ids[k] IS NULL AND p_parts[k] >= 0 ORDER BY 1
  ON CONFLICT DO NOTHING;
  RETURN ARRAY(SELECT (SELECT g.group_id FROM lts.node_group g WHERE g.name = p_names[k]) FROM generate_subscripts(p_names, 1) k);
END $$;
