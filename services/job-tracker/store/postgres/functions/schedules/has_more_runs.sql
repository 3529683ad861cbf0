-- Whether a task has more than p_most live runs.
CREATE FUNCTION own.has_more_runs(p_group int, p_task text, p_most int) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  RETURN (SELECT count(*) FROM own.runs_from(p_group, p_task, '', p_most + 1)) > p_most;
END $$;
