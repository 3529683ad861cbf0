-- Moves a queued run to the front, as planHurry of common/key-turn.ts says.
CREATE FUNCTION own.hurry(p_ord int, p_part int, p_group int, p_id uuid, p_at bigint, p_checkpoint jsonb, p_only_wakes boolean) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_run lts.live;
  v_keeps_order boolean;
  v_is_held boolean;
  v_priority int;
BEGIN
  SELECT * INTO v_run FROM lts.live WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id);
  IF NOT FOUND OR v_run.part <> p_part OR v_run.group_id IS DISTINCT FROM p_group OR v_run.state NOT IN (${WAITING}, ${READY}) OR v_run.due_at = own.end_of_time() THEN
    RETURN;
  END IF;
  IF p_checkpoint IS NOT NULL AND v_run.checkpoint IS DISTINCT FROM p_checkpoint ->> 'from' THEN
    RETURN;
  END IF;
  SELECT v_run.limit_key IS NOT NULL AND in_order AND v_run.state <> ${READY}, paused INTO v_keeps_order, v_is_held FROM own.key_limits(p_group, v_run.limit_key);
  v_is_held := (v_is_held OR v_keeps_order) AND v_run.is_handed_over IS NULL;
  v_priority := CASE WHEN v_keeps_order AND v_run.attempts = 0 THEN v_run.priority ELSE -2147483648 END;
  IF p_only_wakes THEN
    IF v_run.state = ${READY} OR v_run.due_at >= own.end_of_time() THEN
      RETURN;
    END IF;
    v_is_held := v_run.limit_key IS NOT NULL;
    v_priority := v_run.priority;
  END IF;
  IF v_priority = v_run.priority AND (CASE WHEN v_is_held THEN v_run.due_at = own.held_by_key() ELSE v_run.state = ${READY} END) THEN
    RETURN;
  END IF;
  UPDATE lts.instance SET priority = v_priority WHERE id = p_id;
  UPDATE lts.live SET priority = v_priority, state = CASE WHEN v_is_held THEN ${WAITING} ELSE ${READY} END, due_at = CASE WHEN v_is_held THEN own.held_by_key() ELSE p_at END,
    checkpoint = coalesce(p_checkpoint ->> 'to', checkpoint)
  WHERE seq = v_run.seq;
  PERFORM own.note_keys(ARRAY[own.key_note(p_part, p_group, v_run.limit_key)]);
  RETURN NEXT own.outcome('set', p_ord, json_build_object('left', json_build_object('seq', v_run.seq, 'placement', own.placement(v_run.state, v_run.due_at))));
  IF NOT v_is_held THEN
    RETURN QUERY SELECT * FROM own.ready_rows(ARRAY[p_ord], ARRAY[v_run.seq]);
  END IF;
END $$;
