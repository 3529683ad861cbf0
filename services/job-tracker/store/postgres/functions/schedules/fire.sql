-- Makes runs, and rows for times that do not run, and sets the next times of their schedules.
CREATE FUNCTION own.fire(p_fires text, p_workers text, p_used_at bigint, p_most int) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_worker_ids CONSTANT int[] := CASE WHEN p_workers <> '{}' THEN own.worker_ids(p_workers::text[], p_used_at) END;
  v_fired bigint[];
  v_again bigint[];
  v_over bigint[];
  v_over_at bigint[];
  v_runs bigint[];
  v_notes text[];
BEGIN
  IF p_most > 1001 THEN
    RAISE EXCEPTION 'a fire brings % times, at most 1001 are possible', p_most USING ERRCODE = '22023';
  END IF;
  WITH found AS MATERIALIZED (
    SELECT f.*, n.ctid AS place, s.group_id, s.priority, CASE WHEN s.needs_feedback THEN s.client_id END AS client_id, s.type, s.policy, s.job,
      CASE WHEN f.was IS NULL THEN EXISTS (
        SELECT 1 FROM json_to_recordset(f.times) AS t(id uuid)
        WHERE (SELECT 1 FROM lts.instance WHERE id = t.id LIMIT 1) IS NOT NULL OR (SELECT 1 FROM lts.schedule WHERE id = t.id LIMIT 1) IS NOT NULL
      ) ELSE false END AS again
    FROM json_to_recordset(p_fires::json)
        AS f(ord int, part int, sched bigint, version bigint, was bigint, next bigint, "over" boolean, at bigint, counted int, last bigint, times json,
          ran text, ran_last bigint, periods text, periods_was text),
      LATERAL (SELECT ctid, next_at, part, periods FROM lts.schedule_next WHERE sched = f.sched OFFSET 0) n,
      LATERAL (SELECT * FROM lts.schedule WHERE sched = f.sched OFFSET 0) s
    WHERE n.part = f.part AND s.version = f.version AND (f.was IS NULL OR n.next_at = f.was)
      AND (f.periods IS NULL OR n.periods IS NOT DISTINCT FROM f.periods_was)
  ), due AS MATERIALIZED (
    -- Numbers the arrivals in the order of the batch.
    SELECT nextval('lts.seq') AS seq, q.* FROM (
      SELECT f.ord, f.at, f.part, f.group_id, f.priority, f.client_id, f.type, coalesce(t.policy, f.policy) AS policy, coalesce(decode(t.job, 'base64'), CASE WHEN t.state < ${SUCCEEDED} THEN f.job ELSE '' END) AS job,
        t.id, t.key, t.time, t.state, v_worker_ids[t.worker] AS worker_id, t.fence, t.message,
        own.key_of(f.policy) AS limit_key, t.state = ${READY} AND own.key_of(f.policy) IS NOT NULL AS is_held
      FROM found f, ROWS FROM (json_to_recordset(f.times)
        AS (id uuid, key text, "time" bigint, state int, worker int, fence bigint, job text, message text, policy text)) WITH ORDINALITY t
      WHERE NOT f.again ORDER BY f.ord, t.ordinality OFFSET 0
    ) q
  ), taken AS (
    INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
    SELECT seq, at, time, id, group_id, priority, CASE WHEN state < ${SUCCEEDED} THEN client_id END, ${ANSWER_ACCEPTED}, key, type, policy, job FROM due
  ), placed AS (
    INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, task_id, job_type, limit_key)
    SELECT seq, CASE WHEN state = ${WAITING} THEN own.end_of_time() WHEN is_held THEN own.held_by_key() ELSE time END, id, part, group_id, priority, client_id,
      CASE WHEN is_held THEN ${WAITING} ELSE state END, CASE WHEN state = ${EXECUTING} THEN 1 ELSE 0 END, 0, 0,
      worker_id, fence, CASE WHEN state = ${EXECUTING} THEN at END, key, type, limit_key
    FROM due WHERE state < ${SUCCEEDED}
  ), passed AS (
    INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) SELECT seq, at, id, state, 0, 0, 0, message FROM due WHERE state > ${SUCCEEDED}
  ), moved AS (
    UPDATE lts.schedule_next n SET next_at = coalesce(f.next, own.end_of_time()), fires = n.fires + f.counted,
      last_at = CASE WHEN f.ran IS NULL THEN greatest(n.last_at, f.last) ELSE f.ran_last END, ran = coalesce(f.ran, n.ran),
      moved_at = CASE WHEN f.ran IS NULL THEN n.moved_at ELSE f.at END, periods = coalesce(f.periods, n.periods)
    FROM found f WHERE n.ctid = f.place AND f.was IS NOT NULL AND NOT f."over"
  ), entered AS (
    UPDATE lts.schedule_next n SET periods = f.periods FROM found f WHERE n.ctid = f.place AND (f.was IS NULL OR f."over") AND f.periods IS NOT NULL AND NOT f.again
  )
  SELECT array_agg(f.ord) FILTER (WHERE NOT f.again), array_agg(f.ord) FILTER (WHERE f.again),
    array_agg(f.sched) FILTER (WHERE f."over" AND f.was IS NOT NULL), array_agg(f.at) FILTER (WHERE f."over" AND f.was IS NOT NULL),
    (SELECT array_agg(d.ord::bigint) || array_agg(d.seq) || array_agg(CASE WHEN d.is_held THEN ${HELD_BY_KEY} ELSE d.state END::bigint) FROM due d WHERE d.state < ${SUCCEEDED}),
    (SELECT array_agg(own.key_note(d.part, d.group_id, d.limit_key)) FROM due d WHERE d.is_held)
  INTO v_fired, v_again, v_over, v_over_at, v_runs, v_notes FROM found f;
  IF v_notes IS NOT NULL THEN
    PERFORM own.note_keys(v_notes);
  END IF;
  IF v_fired IS NOT NULL THEN
    RETURN NEXT own.outcome(own.outcome_kind('fired'), 0, v_fired);
    RETURN NEXT own.outcome(own.outcome_kind('runsMade'), 0, v_runs);
  END IF;
  IF v_again IS NOT NULL THEN
    RETURN NEXT own.outcome(own.outcome_kind('firedBefore'), 0, v_again);
  END IF;
  PERFORM own.retire(v_over[k], v_over_at[k]) FROM generate_subscripts(v_over, 1) k;
END $$;
