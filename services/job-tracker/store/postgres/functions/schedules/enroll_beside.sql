-- Applies an enroll whose id or task is in use.
CREATE FUNCTION own.enroll_beside(e own.enrolling, p_group int, p_client int) RETURNS own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_repeated CONSTANT own.outcome := own.repeated(e.ord, e.id, e.job, NULL);
  v_existing uuid;
  v_old lts.schedule;
  v_next lts.schedule_next;
BEGIN
  IF v_repeated.kind IS NOT NULL THEN
    RETURN v_repeated;
  END IF;
  SELECT id INTO v_existing FROM (
    SELECT id, state, seq FROM lts.live WHERE group_id = p_group AND task_id = e.task_id AND state = ${BLOCKED}
    UNION ALL SELECT id, state, seq FROM lts.live WHERE group_id = p_group AND task_id = e.task_id AND state > ${BLOCKED}) l ORDER BY state, seq DESC LIMIT 1;
  SELECT * INTO v_old FROM lts.schedule WHERE group_id = p_group AND task_id = e.task_id;
  v_existing := coalesce(v_existing, v_old.id);
  IF v_old.sched IS NULL OR NOT e.replaces OR (e.is_from_failstore AND e.id < v_old.id) THEN
    -- Only an id that the client made can be sent again.
    IF e.is_client_id THEN
      PERFORM own.keep_id(e.created_at, e.id, p_group, ${ANSWER_DUPLICATE}, v_existing, e.task_id, e.type, e.priority, e.job);
    END IF;
    RETURN own.outcome('duplicate', e.ord, id => v_existing);
  END IF;
  SELECT * INTO v_next FROM lts.schedule_next WHERE sched = v_old.sched;
  IF v_next.next_at <= e.created_at THEN
    RETURN own.outcome('set', e.ord, '{"result":"owes"}');
  END IF;
  PERFORM own.keep_schedule(v_old, e.created_at);
  UPDATE lts.schedule SET version = v_old.version + 1, created_at = e.created_at, updated_at = e.created_at, id = e.id, related_id = v_old.id, priority = e.priority,
    client_id = p_client, needs_feedback = e.needs_feedback, state = CASE WHEN e.is_suspended THEN ${SCHEDULE_SUSPENDED} ELSE ${SCHEDULE_ACTIVE} END, type = e.type,
    policy = e.policy, limit_key = e.limit_key, demand = e.demand, start_within = e.start_within, plan = e.plan, job = e.job
  WHERE sched = v_old.sched;
  UPDATE lts.schedule_next SET next_at = CASE WHEN e.is_suspended THEN NULL
      WHEN v_old.state = ${SCHEDULE_ACTIVE} AND next_at <= e.created_at THEN next_at ELSE coalesce(e.next_at, own.end_of_time()) END, fires = 0,
    ran = own.with_interval(own.new_series(ran, v_old.created_at, last_at, e.created_at || '-'), v_old.plan, e.plan), last_at = CASE WHEN last_at <= e.created_at THEN last_at END
  WHERE sched = v_old.sched RETURNING * INTO v_next;
  IF NOT e.is_suspended AND own.has_runs(p_group, e.task_id) THEN
    PERFORM own.let_go_on(p_group, e.task_id);
    PERFORM own.wake_parked(v_old.part, p_group, e.task_id, e.created_at);
  END IF;
  RETURN own.outcome('set', e.ord, json_build_object(
    'result', 'replaced', 'sched', v_old.sched, 'version', v_old.version + 1, 'existingId', v_old.id, 'lastAt', v_next.last_at, 'ran', v_next.ran));
END $$;
