-- Suspends, resumes or deletes a schedule, or sets its next time. p_most: maximum number of its runs that are changed,
-- NULL for all.
CREATE FUNCTION own.alter_schedule(
  p_ord int, p_part int, p_group int, p_task text, p_change text, p_next bigint, p_version bigint, p_at bigint, p_most int, p_halted boolean
) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_schedule lts.schedule;
  v_next bigint;
  v_has_runs CONSTANT boolean := p_change <> 'next' AND own.has_runs(p_group, p_task);
BEGIN
  SELECT * INTO v_schedule FROM lts.schedule WHERE group_id = p_group AND task_id = p_task AND part = p_part;
  IF NOT FOUND THEN
    RETURN;
  END IF;
  SELECT next_at INTO v_next FROM lts.schedule_next WHERE sched = v_schedule.sched;
  IF p_version <> v_schedule.version OR p_version IS NULL AND p_change IN ('resume', 'next') THEN
    RETURN NEXT own.outcome('set', p_ord, json_build_object('result', 'stale', 'sched', v_schedule.sched, 'version', v_schedule.version));
    RETURN;
  END IF;
  IF p_change = 'suspend' AND v_schedule.state = ${SCHEDULE_SUSPENDED} OR p_change = 'resume' AND v_schedule.state = ${SCHEDULE_ACTIVE} OR p_change = 'next' AND v_next IS DISTINCT FROM own.end_of_time() THEN
    RETURN NEXT own.outcome('set', p_ord, json_build_object('result', 'unchanged', 'sched', v_schedule.sched, 'version', v_schedule.version));
    RETURN;
  END IF;
  IF v_has_runs AND p_change IN ('suspend', 'delete') AND p_most > 0 AND NOT p_halted AND own.has_more_runs(p_group, p_task, p_most) THEN
    RETURN NEXT own.outcome('set', p_ord, json_build_object('result', 'many', 'sched', v_schedule.sched, 'version', v_schedule.version));
    RETURN;
  END IF;

  IF p_change = 'delete' THEN
    PERFORM own.retire(v_schedule.sched, p_at, true);
  ELSE
    UPDATE lts.schedule SET version = version + 1, updated_at = p_at, state = CASE p_change WHEN 'suspend' THEN ${SCHEDULE_SUSPENDED} ELSE ${SCHEDULE_ACTIVE} END WHERE sched = v_schedule.sched
    RETURNING * INTO v_schedule;
    UPDATE lts.schedule_next SET next_at = CASE WHEN p_change <> 'suspend' THEN coalesce(p_next, own.end_of_time()) END,
      ran = CASE WHEN p_change = 'next' AND p_next IS NOT NULL THEN p_next || ':' || p_next || '-' ELSE ran END
    WHERE sched = v_schedule.sched;
    IF p_change = 'resume' THEN
      UPDATE lts.schedule_next SET ran = own.new_series(ran, v_schedule.created_at, last_at, p_at || '-'), last_at = CASE WHEN last_at <= p_at THEN last_at END
      WHERE sched = v_schedule.sched;
    END IF;
  END IF;
  RETURN NEXT own.outcome('set', p_ord, json_build_object('result', 'done', 'sched', v_schedule.sched, 'version', v_schedule.version));
  IF NOT v_has_runs THEN
    RETURN;
  ELSIF p_change = 'resume' THEN
    PERFORM own.let_go_on(p_group, p_task);
    PERFORM own.wake_parked(p_part, p_group, p_task, p_at);
  ELSIF p_change IN ('suspend', 'delete') THEN
    RETURN QUERY SELECT * FROM own.stop_runs(p_ord, p_part, p_group, p_task, CASE p_change WHEN 'suspend' THEN ${BY_SUSPEND} ELSE ${BY_DELETE} END, p_at, p_most);
  END IF;
END $$;
