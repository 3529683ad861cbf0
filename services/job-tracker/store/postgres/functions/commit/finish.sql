-- Step 5: ends attempts, and with them their instances. own.go_on takes those whose instance continues.
CREATE FUNCTION own.finish(p_ends own.attempt_end[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords int[];
  v_clients int[];
  v_groups int[];
  v_tasks text[];
  v_ats bigint[];
  v_notes text[];
  v_any_blocked CONSTANT boolean := EXISTS (SELECT 1 FROM lts.live WHERE state = ${BLOCKED});
BEGIN
  WITH gone AS (
    SELECT e.ord, e.outcome, e.end_cause, e.message, e.result, e.lines, e.truncated, e.started_at, e.ended_at, e.final_state, l.*,
      CASE WHEN l.client_id IS NOT NULL THEN own.owed_number(e.ord) END AS owed
    FROM unnest(p_ends) e, LATERAL (
      SELECT ctid AS at, seq, id, part, group_id, state, attempts, retry_times, lost_times, worker_id, fence, client_id, task_id, limit_key, unseen, signals, checkpoint,
        CASE WHEN is_ahead THEN greatest(assigned_at, e.started_at) ELSE assigned_at END AS assigned_at
      FROM lts.live WHERE seq = e.seq OFFSET 0) l
    WHERE e.final_state IS NOT NULL AND l.state >= ${EXECUTING} AND l.attempts = e.attempt AND l.part = e.part
  ), deleted AS (
    -- A join would start a scan for each row, and each scan asks the system for the size of the file.
    DELETE FROM lts.live WHERE ctid = ANY (ARRAY(SELECT at FROM gone))
  ), kept AS (
    INSERT INTO lts.ended (seq, ended_at, id, state, outcome, truncated, attempts, retry_times, lost_times, worker_id, fence, assigned_at, started_at, owed, message, result, lines, end_cause, unseen, signals, checkpoint)
    SELECT seq, ended_at, id, final_state, outcome, truncated, attempts, retry_times,
      lost_times + CASE WHEN outcome = ${OUTCOME_LOST} THEN 1 ELSE 0 END, worker_id, fence, assigned_at, started_at, owed, message, result, lines, end_cause,
      unseen, signals, CASE WHEN final_state <> ${SUCCEEDED} OR starts_with(checkpoint, '{"lts.durable":') THEN checkpoint ELSE left(checkpoint, 0) END
    FROM gone
  ), held AS (
    -- The condition is leavesHold of key-store.ts.
    INSERT INTO lts.key_hold (group_id, name, id)
    SELECT group_id, limit_key, id FROM gone WHERE final_state = ${CANCELLED} AND NOT starts_with(limit_key, '~') ON CONFLICT DO NOTHING
  ), queued AS (
    INSERT INTO lts.feedback (owed, next_at, id, client_id, part, deliveries, dead, last_error)
    SELECT owed, 0, id, client_id, part, 0, false, '' FROM gone WHERE client_id IS NOT NULL
  )
  SELECT array_agg(ord), array_agg(client_id), array_agg(group_id) FILTER (WHERE v_any_blocked),
    array_agg(task_id) FILTER (WHERE v_any_blocked), array_agg(ended_at) FILTER (WHERE v_any_blocked),
    array_agg(own.key_note(part, group_id, limit_key)) FILTER (WHERE limit_key IS NOT NULL)
  INTO v_ords, v_clients, v_groups, v_tasks, v_ats, v_notes FROM gone;
  IF v_notes IS NOT NULL THEN
    PERFORM own.note_keys(v_notes);
  END IF;
  IF v_ords IS NOT NULL THEN
    RETURN NEXT own.outcome('setEach', 0, '{"applied":true}', numbers => v_ords);
    IF 0 < ANY (v_clients) THEN
      RETURN QUERY SELECT (own.outcome('setEach', 0, json_build_object('owedTo', g.name), numbers => c.ords)).*
      FROM (SELECT client_id, array_agg(ord) AS ords FROM unnest(v_ords, v_clients) u (ord, client_id) GROUP BY client_id) c,
        LATERAL (SELECT name FROM lts.client_group WHERE client_id = c.client_id OFFSET 0) g;
    END IF;
    IF v_any_blocked THEN
      RETURN QUERY SELECT * FROM own.advance(v_ords, v_groups, v_tasks, v_ats);
    END IF;
  END IF;
  IF cardinality(p_ends) > coalesce(cardinality(v_ords), 0) THEN
    RETURN QUERY SELECT * FROM own.go_on(p_ends);
  END IF;
END $$;
