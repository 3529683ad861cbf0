-- Ends a schedule. One that is deleted keeps its versions.
CREATE FUNCTION own.retire(p_sched bigint, p_at bigint, p_is_deleted boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_gone lts.schedule;
  v_periods text;
BEGIN
  INSERT INTO lts.schedule_version (group_id, task_id, version, id, created_at, job, deleted_at)
    SELECT group_id, task_id, version, id, created_at, job, p_at FROM lts.schedule WHERE sched = p_sched AND p_is_deleted;
  DELETE FROM lts.schedule WHERE sched = p_sched RETURNING * INTO v_gone;
  DELETE FROM lts.schedule_next WHERE sched = p_sched RETURNING periods INTO v_periods;
  IF v_periods IS NOT NULL THEN
    INSERT INTO lts.past_periods (group_id, task_id, ended_at, periods, last_runs) VALUES (v_gone.group_id, v_gone.task_id, p_at, v_periods, v_gone.last_runs)
    ON CONFLICT (group_id, task_id) DO UPDATE SET ended_at = p_at, periods = v_periods, last_runs = v_gone.last_runs, may_have_runs = true;
  END IF;
  DELETE FROM lts.past_periods WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM lts.past_periods WHERE group_id = v_gone.group_id AND ended_at < p_at - ${PAST_PERIODS_MS} ORDER BY ended_at LIMIT 2));
  PERFORM own.keep_schedule(v_gone, p_at);
END $$;
