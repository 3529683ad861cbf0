-- Step 3: starts ready instances, and gives attempts to other workers.
CREATE FUNCTION own.hand_out(p_hands own.hand[], p_worker_ids int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords bigint[];
  v_wanting int[];
  v_ids uuid[];
  v_notes text[];
  v_ats bigint[];
  -- The keyed runs that start a further attempt, and so may have a hold.
  v_retried_seqs bigint[];
  v_states own.outcome[];
  v_changed_ids uuid[];
  v_new_policies text[];
BEGIN
  WITH found AS (
    SELECT h.*, l.ctid AS at, l.is_handed_over
    FROM unnest(p_hands) h, LATERAL (SELECT ctid, part, state, attempts, is_handed_over FROM lts.live WHERE seq = h.seq OFFSET 0) l
    WHERE l.part = h.part AND CASE WHEN h.is_reassign THEN l.state >= ${EXECUTING} AND l.attempts = h.attempt ELSE l.state = ${READY} AND l.attempts = h.attempt - 1 END
  ), moved AS (
    UPDATE lts.live l SET attempts = h.attempt, worker_id = p_worker_ids[h.worker_index], assigned_at = h.assigned_at, is_asleep = NULL, is_handed_over = NULL, in_backoff = NULL,
      state = CASE WHEN h.is_reassign THEN l.state ELSE ${EXECUTING} END,
      fence = CASE WHEN h.is_reassign THEN l.fence ELSE h.fence END,
      is_ahead = CASE WHEN h.is_reassign THEN l.is_ahead ELSE h.is_ahead END,
      has_unseen = CASE WHEN h.is_reassign THEN l.has_unseen END,
      last_save = CASE WHEN h.is_reassign THEN l.last_save END
    FROM found h WHERE l.ctid = h.at
    RETURNING h.ord, h.wants_job, h.policy, l.id, l.assigned_at, l.part, l.group_id, l.seq, l.attempts, l.checkpoint, l.signals,
      CASE WHEN NOT h.is_reassign AND h.is_handed_over IS NULL THEN l.limit_key END AS started_key
  )
  SELECT array_agg(ord), array_agg(ord) FILTER (WHERE wants_job), array_agg(id) FILTER (WHERE wants_job),
    array_agg(own.key_note(part, group_id, started_key)) FILTER (WHERE started_key IS NOT NULL), array_agg(assigned_at) FILTER (WHERE started_key IS NOT NULL),
    array_agg(seq) FILTER (WHERE started_key IS NOT NULL AND attempts > 1),
    array_agg(own.outcome('runState', ord, json_build_object('signals', signals::text), checkpoint => checkpoint)) FILTER (WHERE checkpoint IS NOT NULL OR signals IS NOT NULL),
    array_agg(id) FILTER (WHERE policy IS NOT NULL), array_agg(policy) FILTER (WHERE policy IS NOT NULL)
  INTO v_ords, v_wanting, v_ids, v_notes, v_ats, v_retried_seqs, v_states, v_changed_ids, v_new_policies FROM moved;
  FOR v_at IN 1 .. coalesce(cardinality(v_changed_ids), 0) LOOP
    UPDATE lts.instance SET policy = v_new_policies[v_at] WHERE id = v_changed_ids[v_at];
  END LOOP;
  IF v_notes IS NOT NULL THEN
    PERFORM own.start_in_keys(v_notes, v_ats);
  END IF;
  IF v_retried_seqs IS NOT NULL THEN
    DELETE FROM lts.key_hold WHERE ctid = ANY (ARRAY(SELECT h.at FROM unnest(v_retried_seqs) r (seq),
      LATERAL (SELECT group_id, limit_key, id FROM lts.live WHERE seq = r.seq OFFSET 0) l,
      LATERAL (SELECT ctid AS at FROM lts.key_hold WHERE group_id = l.group_id AND name = l.limit_key AND id = l.id OFFSET 0) h));
  END IF;
  IF v_ords IS NULL THEN
    RETURN;
  END IF;
  RETURN NEXT own.outcome('handedOut', 0, numbers => v_ords);
  IF v_states IS NOT NULL THEN
    RETURN QUERY SELECT * FROM unnest(v_states);
  END IF;
  IF v_ids IS NOT NULL THEN
    RETURN QUERY SELECT (own.outcome('job', v_wanting[k], job => i.job)).* FROM generate_subscripts(v_ids, 1) k,
      LATERAL (SELECT job FROM lts.instance WHERE id = v_ids[k] OFFSET 0) i;
  END IF;
END $$;
