-- Whether an admit of a round has the task or the id of a live schedule. This is a single lookup when the groups have no schedule.
CREATE FUNCTION own.meets_schedule(p_admit int, p_admit_count int, p_group_ids int[], p_admits bigint[], p_ids uuid[], p_tasks text[])
RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  RETURN EXISTS (SELECT 1 FROM lts.schedule WHERE group_id = ANY (p_group_ids)) AND EXISTS (
    SELECT 1 FROM generate_series(p_admit + 1, p_admit + p_admit_count) k, own.admit_row(p_admits, k) a
    WHERE (SELECT 1 FROM lts.schedule WHERE group_id = p_group_ids[a.group_index] AND task_id = p_tasks[k] LIMIT 1) IS NOT NULL
      OR (SELECT 1 FROM lts.schedule WHERE id = p_ids[k] LIMIT 1) IS NOT NULL);
END $$;
