-- Stores schedules. Those whose id and task are free are inserted together.
CREATE FUNCTION own.enroll(p_enrolls text, p_clients text, p_group_ids int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_client_ids CONSTANT int[] := CASE WHEN p_clients <> '{}' THEN own.client_ids(p_clients::text[]) END;
  v_ords int[];
  v_scheds bigint[];
  v_versions bigint[];
  v_one own.enrolling;
  v_all CONSTANT own.enrolling[] := ARRAY(SELECT f FROM json_populate_recordset(NULL::own.enrolling, p_enrolls::json) f);
BEGIN
  WITH free AS MATERIALIZED (
    SELECT nextval('lts.sched') AS sched, e.*, CASE WHEN (
        SELECT 1 FROM lts.live WHERE group_id = p_group_ids[e."group"] AND task_id >= '$' || e.task || '#' AND task_id < '$' || e.task || '$' AND state > ${BLOCKED} LIMIT 1
      ) IS NULL THEN 1 ELSE 2 END AS version
    FROM (
      SELECT * FROM unnest(v_all) f
      WHERE (SELECT 1 FROM lts.instance WHERE id = f.id LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.schedule WHERE id = f.id LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.schedule WHERE group_id = p_group_ids[f."group"] AND task_id = f.task LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.live WHERE group_id = p_group_ids[f."group"] AND task_id = f.task AND state > ${BLOCKED} LIMIT 1) IS NULL
      OFFSET 0
    ) e
  ), made AS (
    INSERT INTO lts.schedule (sched, version, created_at, updated_at, id, part, group_id, priority, client_id, needs_feedback, state, task_id, type, policy, plan, job)
    SELECT sched, version, created, created, id, part, p_group_ids["group"], priority, v_client_ids[client], feedback, CASE WHEN suspended THEN ${SCHEDULE_SUSPENDED} ELSE ${SCHEDULE_ACTIVE} END,
      task, type, policy, plan, decode(job, 'base64')
    FROM free
  ), timed AS (
    INSERT INTO lts.schedule_next (sched, next_at, fires, part)
    SELECT sched, CASE WHEN suspended THEN NULL ELSE coalesce(next, own.end_of_time()) END, 0, part FROM free
  )
  SELECT array_agg(ord), array_agg(sched), array_agg(version) INTO v_ords, v_scheds, v_versions FROM free;
  RETURN QUERY SELECT (own.outcome(own.outcome_kind('enrolled'), v_ords[k], ARRAY[v_scheds[k], v_versions[k]])).* FROM generate_subscripts(v_ords, 1) k;
  IF cardinality(v_ords) = cardinality(v_all) THEN
    RETURN;
  END IF;
  FOR v_one IN SELECT * FROM unnest(v_all) f WHERE v_ords IS NULL OR f.ord <> ALL (v_ords) LOOP
    RETURN NEXT own.enroll_beside(v_one, p_group_ids[v_one."group"], v_client_ids[v_one.client]);
  END LOOP;
END $$;
