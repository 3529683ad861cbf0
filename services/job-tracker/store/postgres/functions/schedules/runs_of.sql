-- Returns the live runs of a task.
CREATE FUNCTION own.runs_of(p_group int, p_task text) RETURNS SETOF lts.live LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY
  SELECT * FROM (
    SELECT * FROM lts.live WHERE group_id = p_group AND task_id >= '#' || p_task || '#' AND task_id < '#' || p_task || '$' AND state > ${BLOCKED}
    UNION ALL
    SELECT * FROM lts.live WHERE group_id = p_group AND task_id >= '$' || p_task || '#' AND task_id < '$' || p_task || '$' AND state > ${BLOCKED}) l
  ORDER BY l.seq;
END $$;
