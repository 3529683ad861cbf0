-- Step 3: starts ready instances, and gives attempts to other workers. p_rows: their rows in p_hands.
CREATE FUNCTION own.hand_out(p_rows int[], p_hands bigint[], p_workers int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords bigint[];
  v_wanting bigint[];
  v_ids uuid[];
  v_notes text[];
  v_ats bigint[];
  v_states own.outcome[];
BEGIN
  WITH found AS (
    SELECT k, l.ctid AS at, l.state, l.is_handed_over FROM unnest(p_rows) k, own.hand_row(p_hands, k) h,
      LATERAL (SELECT ctid, part, state, attempts, is_handed_over FROM lts.live WHERE seq = h.seq OFFSET 0) l
    WHERE l.part = h.part AND CASE WHEN h.flags & ${REASSIGNS} = 0 THEN l.state = ${READY} AND l.attempts = h.attempt - 1 ELSE l.state >= ${EXECUTING} AND l.attempts = h.attempt END
  ), moved AS (
    UPDATE lts.live l SET attempts = h.attempt, worker_id = p_workers[h.worker_index], assigned_at = h.assigned_at,
      state = CASE WHEN f.state = ${READY} THEN ${EXECUTING} ELSE f.state END, fence = CASE WHEN f.state = ${READY} THEN h.fence ELSE l.fence END,
      is_asleep = NULL, is_handed_over = NULL, has_unseen = CASE WHEN f.state > ${READY} THEN l.has_unseen END, last_save = CASE WHEN f.state > ${READY} THEN l.last_save END
    FROM found f, own.hand_row(p_hands, f.k) h WHERE l.ctid = f.at
    RETURNING h.ord, h.flags & ${WANTS_JOB} AS wants, l.id, l.assigned_at, l.part, l.group_id, CASE WHEN f.state = ${READY} AND f.is_handed_over IS NULL THEN l.limit_key END AS started_key, l.checkpoint, l.signals
  )
  SELECT array_agg(ord), array_agg(ord) FILTER (WHERE wants = ${WANTS_JOB}), array_agg(id) FILTER (WHERE wants = ${WANTS_JOB}),
    array_agg(own.key_note(part, group_id, started_key)) FILTER (WHERE started_key IS NOT NULL), array_agg(assigned_at) FILTER (WHERE started_key IS NOT NULL),
    array_agg(ROW(own.outcome_kind('runState'), ord, NULL, NULL, checkpoint, NULL, signals::text, NULL)::own.outcome) FILTER (WHERE checkpoint IS NOT NULL OR signals IS NOT NULL)
  INTO v_ords, v_wanting, v_ids, v_notes, v_ats, v_states FROM moved;
  IF v_notes IS NOT NULL THEN
    PERFORM own.start_in_keys(v_notes, v_ats);
  END IF;
  IF v_ords IS NULL THEN
    RETURN;
  END IF;
  RETURN NEXT own.outcome(own.outcome_kind('handedOut'), 0, v_ords);
  IF v_states IS NOT NULL THEN
    RETURN QUERY SELECT * FROM unnest(v_states);
  END IF;
  IF v_ids IS NOT NULL THEN
    RETURN QUERY SELECT (own.outcome(own.outcome_kind('job'), v_wanting[k], NULL, job => i.job)).* FROM generate_subscripts(v_ids, 1) k,
      LATERAL (SELECT job FROM lts.instance WHERE id = v_ids[k] OFFSET 0) i;
  END IF;
END $$;
