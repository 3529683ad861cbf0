-- Returns the live arrivals of these tasks.
CREATE FUNCTION own.live_among(p_groups int[], p_tasks text[]) RETURNS bigint[] LANGUAGE plpgsql AS $$
BEGIN
  RETURN ARRAY(
    SELECT l.seq FROM generate_subscripts(p_groups, 1) k, LATERAL (
      SELECT seq FROM lts.live WHERE group_id = p_groups[k] AND task_id = p_tasks[k] AND state > ${BLOCKED}
      UNION ALL SELECT seq FROM lts.live WHERE group_id = p_groups[k] AND task_id = p_tasks[k] AND state = ${BLOCKED}) l);
END $$;
