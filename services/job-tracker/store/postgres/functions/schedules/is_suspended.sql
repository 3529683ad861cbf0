-- Whether a task key is that of a run for a scheduled time of a suspended schedule.
CREATE FUNCTION own.is_suspended(p_group int, p_key text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
  IF left(p_key, 1) NOT IN ('#', '$') OR starts_with(split_part(substr(p_key, 2), '#', 2), 'm') THEN
    RETURN false;
  END IF;
  RETURN EXISTS (SELECT FROM lts.schedule WHERE group_id = p_group AND task_id = split_part(substr(p_key, 2), '#', 1) AND state = ${SCHEDULE_SUSPENDED});
END $$;
