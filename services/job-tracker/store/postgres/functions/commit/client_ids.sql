-- Returns the ids of client groups by name. Unknown groups are created.
CREATE FUNCTION own.client_ids(p_names text[]) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
  v_ids int[] := ARRAY(SELECT (SELECT c.client_id FROM lts.client_group c WHERE c.name = p_names[k]) FROM generate_subscripts(p_names, 1) k);
BEGIN
  IF array_position(v_ids, NULL) IS NULL THEN
    RETURN v_ids;
  END IF;
  INSERT INTO lts.client_group (name)
  SELECT p_names[k] FROM generate_subscripts(p_names, 1) k WHERE v_ids[k] IS NULL ORDER BY 1
  ON CONFLICT DO NOTHING;
  RETURN ARRAY(SELECT (SELECT c.client_id FROM lts.client_group c WHERE c.name = p_names[k]) FROM generate_subscripts(p_names, 1) k);
END $$;
