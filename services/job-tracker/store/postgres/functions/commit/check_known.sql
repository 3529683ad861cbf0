-- Raises 22LT1 with the ids in its detail when the store may have forgotten ids of this commit: those of jobs, of
-- schedules, and of triggered runs (fires without `was`). Ids of the last 30 s are never refused, since only a clock that
-- was ahead can have set so late a bound.
CREATE FUNCTION own.check_known(p_ids uuid[], p_alone bigint[], p_alone_texts text[]) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  v_since CONSTANT bigint := (SELECT known_since FROM lts.meta);
  v_least uuid;
  v_old uuid[];
BEGIN
  IF v_since = 0 THEN
    RETURN true;
  END IF;
  v_least := lts.least_id(least(v_since, (extract(epoch FROM clock_timestamp()) * 1000)::bigint - 30000));
  v_old := ARRAY(SELECT o.id FROM unnest(p_ids) o(id) WHERE o.id < v_least);
  IF p_alone <> '{}' THEN
    v_old := v_old || ARRAY(
      SELECT i.id FROM generate_series(1, cardinality(p_alone) / 6) k, own.alone_row(p_alone, k) a, LATERAL (
        SELECT (e ->> 'id')::uuid AS id
        FROM json_array_elements(CASE WHEN a.kind = 'enrolls' THEN p_alone_texts[2 * k - 1] ELSE '[]' END::json) e
        UNION ALL
        SELECT (t ->> 'id')::uuid
        FROM json_array_elements(CASE WHEN a.kind = 'fires' THEN p_alone_texts[2 * k - 1] ELSE '[]' END::json) f, json_array_elements(f -> 'times') t
        WHERE f ->> 'was' IS NULL) i
      WHERE i.id < v_least);
  END IF;
  IF v_old = '{}' THEN
    RETURN true;
  END IF;
  -- Ids that are still stored stay until the end of this commit.
  v_old := ARRAY(
    SELECT o.id FROM unnest(v_old) o(id)
    WHERE (SELECT 1 FROM lts.instance WHERE id = o.id LIMIT 1 FOR KEY SHARE) IS NULL
      AND (SELECT 1 FROM lts.schedule WHERE id = o.id LIMIT 1 FOR KEY SHARE) IS NULL);
  IF v_old <> '{}' THEN
    RAISE EXCEPTION 'instance_id % is older than what the store had room to keep, so that a repeat could not be recognised: make a new one', v_old[1]
    USING ERRCODE = '22LT1', DETAIL = array_to_string(v_old, ' ');
  END IF;
  RETURN true;
END $$;
