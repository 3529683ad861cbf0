-- Moves the unread messages of a running attempt to the run that waits behind it. Their ids stay, against duplicates.
CREATE FUNCTION own.pass_messages(p_ord int, p_part int, p_group int, p_id uuid, p_fence bigint, p_next uuid, p_policy text, p_demand text, p_start_within bigint)
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_task text;
  v_next_seq bigint;
  v_last int;
BEGIN
  SELECT task_id INTO v_task FROM lts.live
  WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id AND group_id + 0 = p_group) AND part = p_part AND state >= ${EXECUTING} AND fence = p_fence;
  UPDATE lts.live SET signals = coalesce(signals, '{}')
  WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_next AND group_id + 0 = p_group) AND state = ${BLOCKED} AND task_id = v_task
  RETURNING seq INTO v_next_seq;
  IF NOT FOUND THEN
    RETURN;
  END IF;
  SELECT coalesce(max(number), 0) INTO v_last FROM lts.message WHERE id = p_next AND number IS NOT NULL;
  INSERT INTO lts.message SELECT p_next, name, message_id, v_last + row_number() OVER (ORDER BY number), at, value
  FROM lts.message WHERE id = p_id AND number IS NOT NULL ON CONFLICT DO NOTHING;
  UPDATE lts.message SET number = NULL, at = NULL, value = NULL WHERE id = p_id AND number IS NOT NULL;
  IF p_policy IS NOT NULL THEN
    UPDATE lts.instance SET policy = p_policy WHERE id = p_next;
    UPDATE lts.live SET demand = p_demand, start_within = p_start_within WHERE seq = v_next_seq;
  END IF;
  RETURN NEXT own.outcome('set', p_ord, '{"applied":true}');
END $$;
