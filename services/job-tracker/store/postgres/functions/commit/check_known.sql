-- Raises 22LT1 with the ids in its detail when the store may have forgotten ids of this commit: those of jobs, of
-- schedules, and of triggered runs. Ids of the last 30 s are never refused, since only a clock that
-- was ahead can have set so late a bound.
CREATE FUNCTION own.check_known(p_rounds own.round[]) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  v_since CONSTANT bigint := (SELECT known_since FROM lts.meta);
  v_least uuid;
  v_round own.round;
  v_old uuid[] := '{}';
BEGIN
  IF v_since = 0 THEN
    RETURN true;
  END IF;
  v_least := lts.least_id(least(v_since, (extract(epoch FROM clock_timestamp()) * 1000)::bigint - 30000));
  -- With unnest, the server would copy all jobs.
  FOREACH v_round IN ARRAY p_rounds LOOP
    v_old := v_old || ARRAY(
      SELECT id FROM (
        -- A run keeps its parts, so their ids are never forgotten.
        SELECT a.id FROM unnest(v_round.admits) a WHERE NOT starts_with(a.task_id, '$%')
        UNION ALL SELECT e.id FROM unnest(v_round.enrolls) e
        UNION ALL SELECT t.id FROM unnest(v_round.fires) f, unnest(f.times) t WHERE f.from_at IS NULL) i
      WHERE id < v_least);
  END LOOP;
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
