-- Stores schedules, of which no two have the same id or task. Those whose id and task are free are inserted together.
CREATE FUNCTION own.enroll(p_enrolls own.enrolling[], p_group_ids int[], p_client_ids int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords int[];
  v_outcomes own.outcome[];
  v_enroll own.enrolling;
BEGIN
  WITH free AS MATERIALIZED (
    SELECT nextval('lts.sched') AS sched, e.*, 1 + coalesce((
        SELECT max(version) FROM lts.schedule_version WHERE group_id = p_group_ids[e.group_index] AND task_id = e.task_id COLLATE "C"
      ), (
        SELECT 1 FROM lts.live WHERE group_id = p_group_ids[e.group_index] AND task_id >= '$' || e.task_id || '#' AND task_id < '$' || e.task_id || '$' AND state > ${BLOCKED} LIMIT 1
      ), 0) AS version
    FROM (
      SELECT * FROM unnest(p_enrolls) f
      WHERE (SELECT 1 FROM lts.instance WHERE id = f.id LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.schedule WHERE id = f.id LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.schedule WHERE group_id = p_group_ids[f.group_index] AND task_id = f.task_id LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.live WHERE group_id = p_group_ids[f.group_index] AND task_id = f.task_id AND state > ${BLOCKED} LIMIT 1) IS NULL
      OFFSET 0
    ) e
  ), made AS (
    INSERT INTO lts.schedule (sched, version, created_at, updated_at, id, part, group_id, priority, client_id, needs_feedback, state, task_id, type, policy, limit_key, demand, start_within, plan, job)
    SELECT sched, version, created_at, created_at, id, part, p_group_ids[group_index], priority, p_client_ids[client_index], needs_feedback,
      CASE WHEN is_suspended THEN ${SCHEDULE_SUSPENDED} ELSE ${SCHEDULE_ACTIVE} END, task_id, type, policy, limit_key, demand, start_within, plan, job
    FROM free
  ), timed AS (
    INSERT INTO lts.schedule_next (sched, next_at, fires, part)
    SELECT sched, CASE WHEN is_suspended THEN NULL ELSE coalesce(next_at, own.end_of_time()) END, 0, part FROM free
  )
  SELECT coalesce(array_agg(ord), '{}'), array_agg(own.outcome('set', ord, json_build_object('result', 'accepted', 'sched', sched, 'version', version)))
  INTO v_ords, v_outcomes FROM free;
  RETURN QUERY SELECT * FROM unnest(v_outcomes);
  IF cardinality(v_ords) = cardinality(p_enrolls) THEN
    RETURN;
  END IF;
  FOR v_enroll IN SELECT * FROM unnest(p_enrolls) e WHERE e.ord <> ALL (v_ords) LOOP
    RETURN NEXT own.enroll_beside(v_enroll, p_group_ids[v_enroll.group_index], p_client_ids[v_enroll.client_index]);
  END LOOP;
END $$;
