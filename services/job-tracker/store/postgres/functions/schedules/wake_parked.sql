-- Makes the parked sleepers of a task due.
CREATE FUNCTION own.wake_parked(p_part int, p_group int, p_task text, p_at bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_notes text[];
BEGIN
  WITH woken AS (
    UPDATE lts.live SET due_at = p_at
    WHERE part = p_part AND state = ${WAITING} AND due_at = ${PARKED_UNTIL} AND group_id + 0 = p_group AND split_part(substr(task_id, 2), '#', 1) = p_task
    RETURNING limit_key
  )
  SELECT array_agg(own.key_note(p_part, p_group, limit_key)) INTO v_notes FROM woken;
  PERFORM own.note_keys(v_notes);
END $$;
