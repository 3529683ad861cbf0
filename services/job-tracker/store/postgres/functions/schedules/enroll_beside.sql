-- Applies an enroll whose id or task is in use.
CREATE FUNCTION own.enroll_beside(e own.enrolling, p_group int, p_client int) RETURNS own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_job CONSTANT bytea := decode(e.job, 'base64');
  v_mine record;
  v_existing uuid;
  v_old lts.schedule;
  v_next lts.schedule_next;
BEGIN
  SELECT answer, related_id, job INTO v_mine FROM (
    SELECT answer, related_id, job FROM lts.instance WHERE id = e.id
    UNION ALL SELECT CASE WHEN related_id IS NULL THEN ${ANSWER_SCHEDULE_ACCEPTED} ELSE ${ANSWER_SCHEDULE_REPLACED} END, related_id, job FROM lts.schedule WHERE id = e.id) k;
  IF FOUND THEN
    RETURN own.outcome(own.outcome_kind('repeated'), e.ord, ARRAY[v_mine.answer], v_mine.related_id, job => CASE WHEN v_mine.job <> v_job THEN v_mine.job END);
  END IF;
  SELECT id INTO v_existing FROM (
    SELECT id, state FROM lts.live WHERE group_id = p_group AND task_id = e.task AND state = ${BLOCKED}
    UNION ALL SELECT id, state FROM lts.live WHERE group_id = p_group AND task_id = e.task AND state > ${BLOCKED}) l ORDER BY state LIMIT 1;
  SELECT * INTO v_old FROM lts.schedule WHERE group_id = p_group AND task_id = e.task;
  v_existing := coalesce(v_existing, v_old.id);
  IF v_old.sched IS NULL OR NOT e.replaces OR (e.late AND e.id < v_old.id) THEN
    -- Only an id that the client made can be sent again.
    IF e.mine THEN
      PERFORM own.keep_id(e.created, e.id, p_group, ${ANSWER_DUPLICATE}, v_existing, e.task, e.type, e.priority, v_job);
    END IF;
    RETURN own.outcome(own.outcome_kind('duplicate'), e.ord, NULL, v_existing);
  END IF;
  SELECT * INTO v_next FROM lts.schedule_next WHERE sched = v_old.sched;
  IF e.waits AND v_next.next_at <= e.created THEN
    RETURN own.outcome(own.outcome_kind('owesFire'), e.ord, NULL);
  END IF;
  PERFORM own.keep_schedule(v_old, e.created);
  UPDATE lts.schedule SET version = v_old.version + 1, created_at = e.created, updated_at = e.created, id = e.id, related_id = v_old.id, priority = e.priority,
    client_id = p_client, needs_feedback = e.feedback, state = CASE WHEN e.suspended THEN ${SCHEDULE_SUSPENDED} ELSE ${SCHEDULE_ACTIVE} END, type = e.type, policy = e.policy, plan = e.plan, job = v_job
  WHERE sched = v_old.sched;
  UPDATE lts.schedule_next SET next_at = CASE WHEN e.suspended THEN NULL
      WHEN v_old.state = ${SCHEDULE_ACTIVE} AND next_at <= e.created THEN next_at ELSE coalesce(e.next, own.end_of_time()) END, fires = 0,
    ran = own.with_interval(own.new_series(ran, v_old.created_at, last_at, e.created || '-'), v_old.plan, e.plan), last_at = CASE WHEN last_at <= e.created THEN last_at END
  WHERE sched = v_old.sched RETURNING * INTO v_next;
  IF e.suspended IS NOT TRUE AND own.has_runs(p_group, e.task) THEN
    PERFORM own.let_go_on(p_group, e.task);
    PERFORM own.wake_parked(v_old.part, p_group, e.task, e.created);
  END IF;
  RETURN own.outcome(own.outcome_kind('enrolled'), e.ord, array_remove(ARRAY[v_old.sched, v_old.version + 1, v_next.last_at], NULL), v_old.id, v_next.ran);
END $$;
