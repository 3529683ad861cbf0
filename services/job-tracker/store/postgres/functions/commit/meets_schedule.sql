-- Whether one of these admits has the task or the id of a live schedule. This is a single lookup when the groups have no schedule.
CREATE FUNCTION own.meets_schedule(p_admits own.admit[], p_group_ids int[]) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  RETURN EXISTS (SELECT 1 FROM lts.schedule WHERE group_id = ANY (p_group_ids)) AND EXISTS (
    SELECT 1 FROM unnest(p_admits) a
    WHERE (SELECT 1 FROM lts.schedule WHERE group_id = p_group_ids[a.group_index] AND task_id = a.task_id LIMIT 1) IS NOT NULL
      OR (SELECT 1 FROM lts.schedule WHERE id = a.id LIMIT 1) IS NOT NULL);
END $$;
