-- Stores the id of a schedule that has ended or was replaced.
CREATE FUNCTION own.keep_schedule(p lts.schedule, p_at bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM own.keep_id(p_at, p.id, p.group_id, CASE WHEN p.related_id IS NULL THEN ${ANSWER_SCHEDULE_ACCEPTED} ELSE ${ANSWER_SCHEDULE_REPLACED} END, p.related_id, p.task_id, p.type, p.priority, p.job);
END $$;
