-- Allows retries again for the live runs of a task.
CREATE FUNCTION own.let_go_on(p_group int, p_task text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_many CONSTANT boolean := own.has_more_runs(p_group, p_task, 1000);
  v_part CONSTANT int := (SELECT part FROM lts.node_group WHERE group_id = p_group);
BEGIN
  UPDATE lts.live SET is_last = NULL WHERE seq = ANY (ARRAY(
    SELECT seq FROM own.runs_of(p_group, p_task) WHERE NOT v_many AND is_last
    UNION ALL SELECT seq FROM own.running_of(v_part, p_group, p_task) WHERE v_many AND is_last));
END $$;
