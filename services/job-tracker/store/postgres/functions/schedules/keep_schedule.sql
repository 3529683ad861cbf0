-- Stores the id of a schedule that has ended or was replaced.
CREATE OR REPLACE FUNCTION lts.keep_schedule(p lts.schedule, p_at bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM lts.keep_id(p_at, p.id, p.group_id, CASE WHEN p.related_id IS NULL THEN ${ANSWER_SCHEDULE_ACCEPTED} ELSE ${ANSWER_SCHEDULE_REPLACED} END, p.related_id, p.task_id, p.type, p.priority, p.job);
END $$;
