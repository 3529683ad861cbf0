-- The latest end of a run and of those to which it belongs as a part. The end of time while one of them lives; NULL once the
-- run is deleted.
CREATE FUNCTION own.end_above(p_run uuid) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
  v_run uuid := p_run;
  v_task text;
  v_ended bigint;
  v_last bigint;
BEGIN
  -- Users can choose tasks that name each other.
  FOR v_depth IN 1..32 LOOP
    SELECT i.task_id, coalesce((SELECT e.ended_at FROM lts.ended e WHERE e.id = i.id), own.end_of_time()) INTO v_task, v_ended FROM lts.instance i WHERE i.id = v_run;
    EXIT WHEN NOT FOUND;
    v_last := greatest(v_last, v_ended);
    v_run := own.run_in(v_task);
    EXIT WHEN v_run IS NULL;
  END LOOP;
  RETURN v_last;
END $$;
