-- Notes that the live runs which a cancel is about to find get no handler: one instance (p_id), or those of a task.
CREATE FUNCTION own.skip_handlers(p_part int, p_group int, p_id uuid, p_task text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_id uuid;
BEGIN
  FOR v_id IN
    SELECT id FROM lts.live WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id) AND group_id + 0 = p_group AND part + 0 = p_part
    UNION ALL SELECT id FROM lts.live WHERE group_id = p_group AND task_id = p_task AND state = ${BLOCKED} AND part = p_part
    UNION ALL SELECT id FROM lts.live WHERE group_id = p_group AND task_id = p_task AND state > ${BLOCKED} AND part = p_part
    UNION ALL SELECT id FROM own.runs_of(p_group, p_task) WHERE p_task IS NOT NULL
  LOOP
    UPDATE lts.instance SET skips_handlers = true WHERE id = v_id;
  END LOOP;
END $$;
