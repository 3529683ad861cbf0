-- Continues to end the runs that an earlier call has left.
CREATE FUNCTION own.end_left(p_ord int, p_part int, p_group int, p_task text, p_by int, p_at bigint, p_most int) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_note lts.left_runs;
  v_next text;
  v_run lts.live;
BEGIN
  SELECT * INTO v_note FROM lts.left_runs WHERE part = p_part AND group_id = p_group AND task_id = p_task AND change = p_by;
  IF NOT FOUND THEN
    RETURN;
  END IF;
  SELECT task_id INTO v_next FROM own.runs_from(p_group, p_task, v_note.next_key, p_most + 1) OFFSET p_most;
  FOR v_run IN SELECT * FROM own.runs_from(p_group, p_task, v_note.next_key, p_most) r
    WHERE r.seq <= v_note.last_seq AND r.state < ${EXECUTING} AND NOT own.is_spared(p_task, r.task_id, p_by, r.is_asleep OR r.is_handed_over) ORDER BY r.seq
  LOOP
    RETURN NEXT own.end_run(v_run, p_ord, p_by, p_at);
  END LOOP;
  IF v_next IS NULL THEN
    DELETE FROM lts.left_runs WHERE part = p_part AND group_id = p_group AND task_id = p_task AND change = p_by;
  ELSE
    UPDATE lts.left_runs SET next_key = v_next WHERE part = p_part AND group_id = p_group AND task_id = p_task AND change = p_by;
    RETURN NEXT own.outcome('set', p_ord, '{"left":true}');
  END IF;
END $$;
