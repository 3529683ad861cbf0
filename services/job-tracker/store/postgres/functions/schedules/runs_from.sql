-- Returns the live runs of a task in the order of their keys, from p_key on.
CREATE FUNCTION own.runs_from(p_group int, p_task text, p_key text, p_most int) RETURNS SETOF lts.live LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY
  SELECT * FROM (
    (SELECT * FROM lts.live WHERE group_id = p_group AND task_id >= greatest('#' || p_task || '#', p_key COLLATE "C") AND task_id < '#' || p_task || '$' AND state > ${BLOCKED}
     ORDER BY group_id, task_id LIMIT p_most)
    UNION ALL
    (SELECT * FROM lts.live WHERE group_id = p_group AND task_id >= greatest('$' || p_task || '#', p_key COLLATE "C") AND task_id < '$' || p_task || '$' AND state > ${BLOCKED}
     ORDER BY group_id, task_id LIMIT p_most)) l
  ORDER BY l.task_id LIMIT p_most;
END $$;
