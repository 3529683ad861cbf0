-- Returns the outcome of a job or schedule whose id is stored already, or NULL. p_own_seq: a row of lts.instance that does not
-- count, because this very submission has inserted it.
CREATE FUNCTION own.repeated(p_ord int, p_id uuid, p_job bytea, p_own_seq bigint) RETURNS own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_stored record;
BEGIN
  SELECT * INTO v_stored FROM (
    SELECT CASE WHEN related_id IS NULL THEN ${ANSWER_SCHEDULE_ACCEPTED} ELSE ${ANSWER_SCHEDULE_REPLACED} END AS answer, related_id, job FROM lts.schedule WHERE id = p_id
    UNION ALL SELECT answer, related_id, job FROM lts.instance WHERE id = p_id AND seq IS DISTINCT FROM p_own_seq) s;
  IF NOT FOUND THEN
    RETURN NULL;
  END IF;
  RETURN own.outcome('repeated', p_ord, json_build_object('answer', v_stored.answer, 'existingId', v_stored.related_id), job => nullif(v_stored.job, p_job));
END $$;
