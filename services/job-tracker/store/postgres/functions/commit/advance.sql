-- Replaces the current instances of these tasks, which ended at these times, by the first blocked ones, where there are some.
CREATE FUNCTION own.advance(p_ords int[], p_groups int[], p_tasks text[], p_ats bigint[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords int[];
  v_seqs bigint[];
  v_states smallint[];
  v_dues bigint[];
BEGIN
  IF NOT EXISTS (SELECT 1 FROM lts.live WHERE state = ${BLOCKED}) THEN
    RETURN;
  END IF;
  WITH freed AS (
    SELECT k, n.ctid AS at, n.due_at FROM generate_subscripts(p_ords, 1) k,
      LATERAL (SELECT ctid, due_at FROM lts.live WHERE group_id = p_groups[k] AND task_id = p_tasks[k] AND state = ${BLOCKED} ORDER BY seq + 0 LIMIT 1) n
  ), moved AS (
    UPDATE lts.live l SET state = CASE WHEN f.due_at <= p_ats[f.k] THEN ${READY} ELSE ${WAITING} END FROM freed f WHERE l.ctid = f.at
    RETURNING p_ords[f.k] AS ord, l.seq, l.state, l.due_at
  )
  SELECT array_agg(ord), array_agg(seq), array_agg(state), array_agg(due_at) INTO v_ords, v_seqs, v_states, v_dues FROM moved;
  IF v_ords IS NULL THEN
    RETURN;
  END IF;
  RETURN QUERY SELECT (own.outcome('set', v_ords[k], json_build_object('waitingUntil', v_dues[k]))).* FROM generate_subscripts(v_ords, 1) k WHERE v_states[k] = ${WAITING};
  RETURN QUERY SELECT * FROM own.hold_keyed(
    ARRAY(SELECT v_ords[k] FROM generate_subscripts(v_ords, 1) k WHERE v_states[k] = ${READY}),
    ARRAY(SELECT v_seqs[k] FROM generate_subscripts(v_ords, 1) k WHERE v_states[k] = ${READY}));
END $$;
