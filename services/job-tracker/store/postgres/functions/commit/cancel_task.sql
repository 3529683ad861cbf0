-- Cancels the blocked and the current instances of a task, its schedule and the runs of that.
CREATE FUNCTION own.cancel_task(p_ord int, p_part int, p_group int, p_task text, p_at bigint, p_owed bigint, p_most int, p_halted boolean)
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_live record;
  v_count int := 0;
  v_schedule record;
BEGIN
  IF NOT p_halted AND own.has_more_runs(p_group, p_task, p_most) THEN
    RETURN NEXT own.outcome('set', p_ord, '{"many":true}');
    RETURN;
  END IF;
  FOR v_live IN
    SELECT id, state, seq FROM lts.live WHERE group_id = p_group AND task_id = p_task AND state = ${BLOCKED} AND part = p_part
    UNION ALL SELECT id, state, seq FROM lts.live WHERE group_id = p_group AND task_id = p_task AND state > ${BLOCKED} AND part = p_part
    ORDER BY state, seq
  LOOP
    v_count := v_count + 1;
    -- p_owed has one number for a blocked instance, and one for the current one.
    RETURN QUERY SELECT * FROM own.cancel(p_ord, p_part, p_group, v_live.id, NULL, p_at,
      CASE WHEN v_count > 1 AND v_live.state = ${BLOCKED} THEN nextval('lts.commits') * 8192 ELSE p_owed END);
  END LOOP;
  SELECT sched, id INTO v_schedule FROM lts.schedule WHERE group_id = p_group AND task_id = p_task AND part = p_part;
  IF FOUND THEN
    PERFORM own.retire(v_schedule.sched, p_at, true);
    RETURN NEXT own.outcome('set', p_ord, json_build_object('schedule', v_schedule.id));
  END IF;
  RETURN QUERY SELECT * FROM own.stop_runs(p_ord, p_part, p_group, p_task, ${BY_CANCEL}, p_at, p_most);
END $$;
