-- Stores a message, and makes its run due if it sleeps.
CREATE FUNCTION own.send_message(p_ord int, p_part int, p_group int, p_id uuid, p_name text, p_message_id text, p_value text, p_at bigint, p_earlier uuid[])
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_seq CONSTANT bigint := (SELECT seq FROM lts.instance WHERE id = p_id AND group_id + 0 = p_group);
  v_run record;
BEGIN
  IF v_seq IS NOT NULL AND EXISTS (SELECT FROM unnest(p_id || p_earlier) r (id),
    LATERAL (SELECT FROM lts.message m WHERE m.id = r.id AND name = p_name AND message_id = p_message_id OFFSET 0) m) THEN
    RETURN NEXT own.outcome('set', p_ord, '{"result":"known"}');
    RETURN;
  END IF;
  SELECT part, state, limit_key, is_asleep IS TRUE AND state = ${WAITING} AND due_at > p_at AND due_at < own.end_of_time() AS wakes
  INTO v_run FROM lts.live WHERE seq = v_seq;
  IF NOT FOUND OR v_run.part <> p_part OR v_run.state = ${BLOCKED} THEN
    RETURN;
  END IF;
  INSERT INTO lts.message SELECT p_id, p_name, p_message_id, coalesce(max(number), 0) + 1, p_at, p_value
  FROM lts.message WHERE id = p_id AND number IS NOT NULL HAVING count(*) < 1000;
  IF NOT FOUND THEN
    RETURN NEXT own.outcome('set', p_ord, '{"result":"full"}');
    RETURN;
  END IF;
  UPDATE lts.live SET signals = coalesce(signals, '{}'), has_unseen = true, due_at = CASE WHEN v_run.wakes THEN p_at ELSE due_at END WHERE seq = v_seq;
  IF v_run.wakes AND v_run.limit_key IS NOT NULL THEN
    PERFORM own.note_keys(ARRAY[own.key_note(p_part, p_group, v_run.limit_key)]);
  END IF;
  RETURN NEXT own.outcome('set', p_ord, json_build_object('result', CASE WHEN v_run.wakes THEN 'woke' ELSE 'stored' END));
END $$;
