-- Ends attempts whose instance continues: it waits for its retry, sleeps, or is ready at once. An instance that is being
-- cancelled does not continue, nor does a run whose schedule was deleted, or suspended unless it sleeps or is handed over.
-- A hand-over with `outlives_schedule` also passes a deletion.
CREATE FUNCTION own.go_on(p_ends own.attempt_end[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords int[];
  v_seqs bigint[];
  v_dues bigint[];
  v_ready boolean[];
  v_stopped int[];
  v_returned_seqs bigint[];
  v_notes text[];
  v_changed_ids uuid[];
  v_new_policies text[];
BEGIN
  WITH found AS (
    SELECT e.*, l.ctid AS at, e.outcome = ${OUTCOME_SLEEPS} AS sleeps,
      -- Only own.promote parks a sleeper, so it must wait.
      CASE WHEN e.outcome <> ${OUTCOME_SLEEPS} THEN e.due_at
        ELSE greatest(CASE WHEN l.has_unseen THEN e.ended_at ELSE e.due_at END, CASE WHEN l.is_suspended THEN e.ended_at + 1 END) END AS next_due_at,
      CASE WHEN l.is_suspended THEN NOT e.is_hand_over AND e.outcome <> ${OUTCOME_SLEEPS}
        ELSE l.is_last IS TRUE AND NOT e.outlives_schedule END AS is_last
    FROM unnest(p_ends) e,
      LATERAL (SELECT ctid, part, state, attempts, is_last, has_unseen, own.is_suspended(group_id, task_id) AS is_suspended FROM lts.live WHERE seq = e.seq OFFSET 0) l
    WHERE e.final_state IS NULL AND l.state = ${EXECUTING} AND l.attempts = e.attempt AND l.part = e.part
  ), moved AS (
    UPDATE lts.live l SET due_at = e.next_due_at, is_asleep = nullif(e.sleeps, false), retry_times = e.retry_times, lost_times = e.lost_times,
      is_last = NULL, is_handed_over = nullif(e.is_hand_over, false), demand = CASE WHEN e.policy IS NULL THEN l.demand ELSE e.demand END,
      in_backoff = nullif(e.outcome IN (${OUTCOME_EXCEPTION}, ${OUTCOME_LATER}) OR e.end_cause = ${CAUSE_STEP_BACKOFF}, false),
      state = CASE WHEN e.next_due_at <= e.ended_at THEN ${READY} ELSE ${WAITING} END
    FROM found e WHERE l.ctid = e.at AND NOT e.is_last
    RETURNING e.ord, e.outcome, e.end_cause, e.message, e.truncated, e.started_at, e.ended_at, e.policy, e.is_returned,
      l.seq, l.id, l.due_at, l.state, l.attempts, l.worker_id, l.fence, l.part, l.group_id, l.limit_key,
      CASE WHEN l.is_ahead THEN greatest(l.assigned_at, e.started_at) ELSE l.assigned_at END AS assigned_at
  ), kept AS (
    INSERT INTO lts.attempt (id, attempt, outcome, truncated, worker_id, fence, assigned_at, started_at, ended_at, message, end_cause)
    SELECT id, attempts, outcome, truncated, worker_id, fence, assigned_at, started_at, ended_at, message, end_cause FROM moved WHERE NOT is_returned
  )
  SELECT array_agg(ord), array_agg(seq), array_agg(due_at), array_agg(state = ${READY}), (SELECT array_agg(ord) FROM found WHERE is_last),
    array_agg(own.key_note(part, group_id, limit_key)) FILTER (WHERE limit_key IS NOT NULL),
    array_agg(id) FILTER (WHERE policy IS NOT NULL), array_agg(policy) FILTER (WHERE policy IS NOT NULL), array_agg(seq) FILTER (WHERE is_returned)
  INTO v_ords, v_seqs, v_dues, v_ready, v_stopped, v_notes, v_changed_ids, v_new_policies, v_returned_seqs FROM moved;
  IF v_returned_seqs IS NOT NULL THEN
    UPDATE lts.live l SET attempts = l.attempts - 1,
      (worker_id, fence, assigned_at) = (SELECT a.worker_id, a.fence, a.assigned_at FROM lts.attempt a WHERE a.id = l.id AND a.attempt = l.attempts - 1)
    WHERE l.seq = ANY (v_returned_seqs);
  END IF;
  IF v_notes IS NOT NULL THEN
    PERFORM own.note_keys(v_notes);
    RETURN QUERY SELECT * FROM own.hold_for_parts(v_ords, v_seqs);
  END IF;
  IF v_stopped IS NOT NULL THEN
    RETURN NEXT own.outcome('setEach', 0, '{"scheduleStopped":true}', numbers => v_stopped);
  END IF;
  IF v_ords IS NULL THEN
    RETURN;
  END IF;
  FOR v_at IN 1 .. coalesce(cardinality(v_changed_ids), 0) LOOP
    UPDATE lts.instance SET policy = nullif(v_new_policies[v_at], '') WHERE id = v_changed_ids[v_at];
  END LOOP;
  RETURN NEXT own.outcome('setEach', 0, '{"applied":true}', numbers => v_ords);
  RETURN QUERY SELECT (own.outcome('set', v_ords[k], json_build_object('waitingUntil', v_dues[k]))).* FROM generate_subscripts(v_ords, 1) k WHERE NOT v_ready[k];
  IF true = ANY (v_ready) THEN
    RETURN QUERY SELECT * FROM own.hold_keyed(
      ARRAY(SELECT v_ords[k] FROM generate_subscripts(v_ords, 1) k WHERE v_ready[k]),
      ARRAY(SELECT v_seqs[k] FROM generate_subscripts(v_ords, 1) k WHERE v_ready[k]));
  END IF;
END $$;
