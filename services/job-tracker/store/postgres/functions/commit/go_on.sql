-- Ends attempts whose instance continues: it waits for its retry, sleeps, or is ready at once. An instance that is being
-- cancelled does not continue, nor does a run whose schedule was deleted, or suspended unless it sleeps or is handed over.
-- A hand-over with the code OUTLIVES_SCHEDULE also passes a deletion.
-- p_messages has a message for each end of the batch. A new policy for each may follow; '' or none keeps the old one.
CREATE FUNCTION own.go_on(p_rows int[], p_ends bigint[], p_messages text[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords bigint[];
  v_seqs bigint[];
  v_dues bigint[];
  v_ready boolean[];
  v_over bigint[];
  v_notes text[];
  v_ends CONSTANT int := cardinality(p_ends) / 12;
  v_changed record;
BEGIN
  WITH found AS (
    SELECT k, e.ord, l.ctid AS at, e.outcome = ${OUTCOME_SLEEPS} AS sleeps,
      -- Only own.promote parks a sleeper, so it must wait.
      CASE WHEN e.outcome <> ${OUTCOME_SLEEPS} THEN e.due_at
        ELSE greatest(CASE WHEN l.has_unseen THEN e.ended_at ELSE e.due_at END, CASE WHEN l.is_suspended THEN e.ended_at + 1 END) END AS due_at,
      CASE WHEN l.is_suspended THEN e.final_state = ${NO_STATE} AND e.outcome <> ${OUTCOME_SLEEPS}
        ELSE l.is_last IS TRUE AND e.final_state <> ${OUTLIVES_SCHEDULE} END AS is_last
    FROM unnest(p_rows) k, own.end_row(p_ends, k) e,
      LATERAL (SELECT ctid, part, state, attempts, is_last, has_unseen, own.is_suspended(group_id, task_id) FROM lts.live WHERE seq = e.seq OFFSET 0) l
    WHERE e.final_state <= ${NO_STATE} AND l.state = ${EXECUTING} AND l.attempts = e.attempt AND l.part = e.part
  ), moved AS (
    UPDATE lts.live l SET due_at = f.due_at, is_asleep = nullif(f.sleeps, false), retry_times = e.retry_times, lost_times = e.lost_times,
      is_last = NULL, is_handed_over = nullif(e.final_state < ${NO_STATE}, false),
      state = CASE WHEN f.due_at <= e.ended_at THEN ${READY} ELSE ${WAITING} END
    FROM found f, own.end_row(p_ends, f.k) e WHERE l.ctid = f.at AND NOT f.is_last
    RETURNING f.k, e.ord, e.outcome, e.truncated, e.started_at, e.ended_at, l.seq, l.id, l.due_at, l.state, l.attempts, l.worker_id, l.fence, l.assigned_at,
      l.part, l.group_id, l.limit_key
  ), kept AS (
    INSERT INTO lts.attempt (id, attempt, outcome, truncated, worker_id, fence, assigned_at, started_at, ended_at, message, end_cause)
    SELECT id, attempts, outcome, truncated, worker_id, fence, assigned_at, started_at, ended_at, coalesce(p_messages[k], ''), own.cause_in(p_ends[(k - 1) * 12 + 6])
    FROM moved
  )
  SELECT array_agg(ord), array_agg(seq), array_agg(due_at), array_agg(state = ${READY}), (SELECT array_agg(ord) FROM found WHERE is_last),
    array_agg(own.key_note(part, group_id, limit_key)) FILTER (WHERE limit_key IS NOT NULL)
  INTO v_ords, v_seqs, v_dues, v_ready, v_over, v_notes FROM moved;
  IF v_notes IS NOT NULL THEN
    PERFORM own.note_keys(v_notes);
  END IF;
  IF v_over IS NOT NULL THEN
    RETURN NEXT own.outcome(own.outcome_kind('scheduleStopped'), 0, v_over);
  END IF;
  IF v_ords IS NULL THEN
    RETURN;
  END IF;
  IF cardinality(p_messages) > v_ends THEN
    FOR v_changed IN
      SELECT l.id, p_messages[v_ends + k] AS policy
      FROM unnest(p_rows) k, own.end_row(p_ends, k) e, LATERAL (SELECT id FROM lts.live WHERE seq = e.seq OFFSET 0) l
      WHERE e.ord = ANY (v_ords) AND p_messages[v_ends + k] <> ''
    LOOP
      UPDATE lts.instance SET policy = v_changed.policy WHERE id = v_changed.id;
    END LOOP;
  END IF;
  RETURN NEXT own.outcome(own.outcome_kind('ended'), 0, v_ords || array_fill(0::bigint, ARRAY[cardinality(v_ords)]));
  RETURN QUERY SELECT (own.outcome(own.outcome_kind('waiting'), v_ords[k], ARRAY[v_dues[k]])).* FROM generate_subscripts(v_ords, 1) k WHERE NOT v_ready[k];
  IF true = ANY (v_ready) THEN
    RETURN QUERY SELECT * FROM own.hold_keyed(
      ARRAY(SELECT v_ords[k]::int FROM generate_subscripts(v_ords, 1) k WHERE v_ready[k]),
      ARRAY(SELECT v_seqs[k] FROM generate_subscripts(v_ords, 1) k WHERE v_ready[k]));
  END IF;
END $$;
