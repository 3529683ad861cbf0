-- Cancels one instance (p_id), or the blocked and the current ones of a task with its schedule and all its runs. With a
-- state, only instances that do not run are ended, with that state, message and cause.
CREATE FUNCTION own.cancel(
  p_ord int, p_part int, p_group int, p_id uuid, p_task text, p_at bigint, p_owed bigint, p_state int DEFAULT NULL, p_message text DEFAULT NULL, p_cause int DEFAULT NULL
) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_task text := p_task;
  v_live lts.live;
  v_schedule record;
  v_owed bigint := p_owed;
BEGIN
  IF p_id IS NOT NULL THEN
    SELECT i.task_id INTO v_task FROM lts.instance i, lts.node_group g WHERE i.id = p_id AND i.group_id = p_group AND i.answer < ${ANSWER_DUPLICATE} AND g.group_id = p_group AND g.part = p_part;
    IF v_task IS NULL THEN
      RETURN;
    END IF;
  END IF;
  FOR v_live IN
    SELECT * FROM lts.live WHERE group_id = p_group AND task_id = v_task AND state = ${BLOCKED} AND part = p_part AND (p_id IS NULL OR p_id = id) ORDER BY seq + 0
  LOOP
    RETURN NEXT own.cancel_waiting(v_live, p_ord, p_at, coalesce(v_owed, nextval('lts.commits') * 8192), p_state, p_message, p_cause);
    IF p_id IS NOT NULL THEN
      RETURN;
    END IF;
    v_owed := NULL;
  END LOOP;
  SELECT * INTO v_live FROM lts.live WHERE group_id = p_group AND task_id = v_task AND state > ${BLOCKED} AND part = p_part;
  IF NOT FOUND OR (p_id IS NOT NULL AND p_id <> v_live.id) THEN
    IF p_id IS NOT NULL THEN
      RETURN NEXT own.outcome('alreadyEnded', p_ord, id => p_id);
    END IF;
  ELSIF v_live.state >= ${EXECUTING} THEN
    IF p_state IS NULL THEN
      UPDATE lts.live SET state = ${CANCELLING} WHERE seq = v_live.seq;
      RETURN NEXT own.outcome('cancelling', p_ord, json_build_object('id', v_live.id, 'seq', v_live.seq, 'attempt', v_live.attempts));
    END IF;
  ELSE
    RETURN NEXT own.cancel_waiting(v_live, p_ord, p_at, p_owed + 1, p_state, p_message, p_cause);
    RETURN QUERY SELECT * FROM own.advance(ARRAY[p_ord], ARRAY[p_group], ARRAY[v_task], ARRAY[p_at]);
  END IF;
  IF p_id IS NOT NULL THEN
    RETURN;
  END IF;

  SELECT sched, id INTO v_schedule FROM lts.schedule WHERE group_id = p_group AND task_id = p_task AND part = p_part;
  IF FOUND THEN
    PERFORM own.retire(v_schedule.sched, p_at, true);
    RETURN NEXT own.outcome('set', p_ord, json_build_object('schedule', v_schedule.id));
  END IF;
  FOR v_live IN SELECT * FROM own.runs_of(p_group, p_task) LOOP
    IF v_live.state < ${EXECUTING} THEN
      RETURN NEXT own.cancel_waiting(v_live, p_ord, p_at, nextval('lts.commits') * 8192);
    ELSE
      UPDATE lts.live SET state = ${CANCELLING} WHERE seq = v_live.seq;
      RETURN NEXT own.outcome('cancelling', p_ord, json_build_object('id', v_live.id, 'seq', v_live.seq, 'attempt', v_live.attempts));
    END IF;
  END LOOP;
END $$;
