-- Stores a signal, and makes a run due that waits for it. common/run-state-columns.ts has the same refusals.
CREATE FUNCTION own.signal(p_ord int, p_part int, p_group int, p_id uuid, p_name text, p_value text, p_ends_wait boolean, p_at bigint)
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_run record;
  v_signals jsonb;
  v_wakes boolean;
BEGIN
  SELECT seq, part, group_id, state, limit_key, is_asleep, coalesce(signals, '{}') AS signals, state = ${WAITING} AND due_at > p_at AND due_at < own.end_of_time() AS is_not_due
  INTO v_run FROM lts.live WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id);
  IF NOT FOUND OR v_run.part <> p_part OR v_run.group_id IS DISTINCT FROM p_group OR v_run.state = ${BLOCKED} THEN
    RETURN;
  END IF;
  v_signals := v_run.signals || jsonb_build_object(p_name, p_value);
  IF v_run.signals ? p_name THEN
    RETURN NEXT own.outcome('set', p_ord, json_build_object('result', 'known', 'value', v_run.signals ->> p_name));
  ELSIF p_ends_wait AND NOT v_run.is_not_due THEN
    RETURN;
  ELSIF (SELECT count(*) > 16 OR sum(octet_length(convert_to(value, 'UTF8'))) > 65536 FROM jsonb_each_text(v_signals)) THEN
    RETURN NEXT own.outcome('set', p_ord, '{"result":"full"}');
  ELSE
    v_wakes := v_run.is_not_due AND (p_ends_wait OR v_run.is_asleep IS TRUE);
    UPDATE lts.live SET signals = v_signals, has_unseen = true, unseen = coalesce(unseen, '[]') || to_jsonb(p_name),
      signal_times = coalesce(signal_times, '{}') || jsonb_build_object(p_name, p_at),
      due_at = CASE WHEN v_wakes THEN p_at ELSE due_at END WHERE seq = v_run.seq;
    IF v_wakes AND v_run.limit_key IS NOT NULL THEN
      PERFORM own.note_keys(ARRAY[own.key_note(p_part, p_group, v_run.limit_key)]);
    END IF;
    RETURN NEXT own.outcome('set', p_ord, json_build_object('result', CASE WHEN v_wakes THEN 'woke' ELSE 'stored' END));
  END IF;
END $$;
