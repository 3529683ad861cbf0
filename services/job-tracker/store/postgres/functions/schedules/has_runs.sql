-- Whether a task has a live run. Most schedules that are changed have none.
CREATE FUNCTION own.has_runs(p_group int, p_task text) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  RETURN coalesce(
    (SELECT true FROM lts.live WHERE group_id = p_group AND task_id >= '#' || p_task || '#' AND task_id < '#' || p_task || '$' AND state > ${BLOCKED} ORDER BY group_id, task_id LIMIT 1),
    (SELECT true FROM lts.live WHERE group_id = p_group AND task_id >= '$' || p_task || '#' AND task_id < '$' || p_task || '$' AND state > ${BLOCKED} ORDER BY group_id, task_id LIMIT 1),
    false);
END $$;
