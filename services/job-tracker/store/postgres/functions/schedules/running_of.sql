-- Returns the running runs of a task, which it finds among all running ones of the partition.
CREATE FUNCTION own.running_of(p_part int, p_group int, p_task text) RETURNS SETOF lts.live LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY
  SELECT * FROM (SELECT * FROM lts.live WHERE part = p_part AND state >= ${EXECUTING} ORDER BY part, seq OFFSET 0) l
  WHERE l.group_id = p_group
    AND (l.task_id >= '#' || p_task || '#' AND l.task_id < '#' || p_task || '$' OR l.task_id >= '$' || p_task || '#' AND l.task_id < '$' || p_task || '$');
END $$;
