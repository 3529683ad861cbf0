-- Stores the checkpoint of the current attempt.
CREATE FUNCTION own.save(p_ord int, p_part int, p_group int, p_id uuid, p_fence bigint, p_sequence bigint, p_value text)
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_run record;
BEGIN
  SELECT seq, part, group_id, state, fence, last_save INTO v_run FROM lts.live WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id);
  IF NOT FOUND OR v_run.part <> p_part OR v_run.group_id IS DISTINCT FROM p_group OR v_run.state < ${EXECUTING} OR v_run.fence <> p_fence THEN
    RETURN;
  END IF;
  IF p_sequence > coalesce(v_run.last_save, 0) THEN
    UPDATE lts.live SET last_save = p_sequence, checkpoint = nullif(p_value, ''),
      lost_times = CASE WHEN starts_with(p_value, '{"lts.durable":') THEN 0 ELSE lost_times END
    WHERE seq = v_run.seq;
  END IF;
  RETURN NEXT own.outcome('set', p_ord, '{"isCurrent":true}');
END $$;
