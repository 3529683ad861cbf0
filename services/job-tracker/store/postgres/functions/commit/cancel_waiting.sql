-- Ends an instance that does not run, by default as CANCELLED and with a message that says when.
CREATE FUNCTION own.cancel_waiting(
  p_live lts.live, p_ord int, p_at bigint, p_owed bigint, p_state int DEFAULT NULL, p_message text DEFAULT NULL, p_cause int DEFAULT NULL
) RETURNS own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_owed CONSTANT bigint := CASE WHEN p_live.client_id IS NOT NULL THEN p_owed END;
BEGIN
  DELETE FROM lts.live WHERE seq = p_live.seq;
  IF p_live.limit_key IS NOT NULL AND p_live.state > ${BLOCKED} THEN
    PERFORM own.note_keys(ARRAY[own.key_note(p_live.part, p_live.group_id, p_live.limit_key)]);
  END IF;
  -- The condition is leavesHold of key-store.ts.
  IF coalesce(p_state, ${CANCELLED}) = ${CANCELLED} AND p_live.attempts > 0 AND NOT starts_with(p_live.limit_key, '~') THEN
    INSERT INTO lts.key_hold (group_id, name, id) VALUES (p_live.group_id, p_live.limit_key, p_live.id) ON CONFLICT DO NOTHING;
  END IF;
  INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, owed, message, end_cause, unseen, signals, checkpoint)
  VALUES (p_live.seq, p_at, p_live.id, coalesce(p_state, ${CANCELLED}), p_live.attempts, p_live.retry_times, p_live.lost_times, v_owed,
    CASE WHEN p_message IS NOT NULL THEN p_message WHEN p_live.attempts = 0 THEN 'cancelled before it ran'
      WHEN p_live.is_asleep THEN 'cancelled while it slept' ELSE 'cancelled before its retry' END,
    p_cause, p_live.unseen, p_live.signals, p_live.checkpoint);
  IF v_owed IS NOT NULL THEN
    INSERT INTO lts.feedback (owed, next_at, id, client_id, part, deliveries, dead, last_error)
    VALUES (v_owed, 0, p_live.id, p_live.client_id, p_live.part, 0, false, '');
  END IF;
  RETURN own.outcome('cancelled', p_ord, json_build_object(
    'id', p_live.id, 'seq', p_live.seq, 'placement', own.placement(p_live.state, p_live.due_at), 'attempts', nullif(p_live.attempts, 0),
    'owedTo', (SELECT name FROM lts.client_group WHERE client_id = p_live.client_id)));
END $$;
