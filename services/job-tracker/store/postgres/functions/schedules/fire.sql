-- Makes runs, and rows for times that do not run, and sets the next times of their schedules. No two fires have the same
-- schedule or id.
CREATE FUNCTION own.fire(p_fires own.firing[], p_worker_ids int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_most_times CONSTANT int := (SELECT max(cardinality(times)) FROM unnest(p_fires));
  v_fired bigint[];
  v_again bigint[];
  v_over bigint[];
  v_over_at bigint[];
  v_runs json;
  v_notes text[];
BEGIN
  IF v_most_times > 1001 THEN
    RAISE EXCEPTION 'a fire brings % times, at most 1001 are possible', v_most_times USING ERRCODE = '22023';
  END IF;
  WITH found AS MATERIALIZED (
    SELECT f.*, CASE WHEN f.from_at IS NULL THEN (SELECT nullif(count(*), 0) FROM unnest(f.times) t WHERE t.state < ${SUCCEEDED}) END AS manual_runs,
      n.ctid AS place, s.group_id, s.priority, CASE WHEN s.needs_feedback THEN s.client_id END AS client_id, s.type, s.policy, s.limit_key, s.demand, s.start_within, s.job,
      CASE WHEN f.from_at IS NULL THEN EXISTS (
        SELECT 1 FROM unnest(f.times) t
        WHERE (SELECT 1 FROM lts.instance WHERE id = t.id LIMIT 1) IS NOT NULL OR (SELECT 1 FROM lts.schedule WHERE id = t.id LIMIT 1) IS NOT NULL
      ) ELSE false END AS again
    FROM unnest(p_fires) f,
      LATERAL (SELECT ctid, next_at, part, periods FROM lts.schedule_next WHERE sched = f.sched OFFSET 0) n,
      LATERAL (SELECT * FROM lts.schedule WHERE sched = f.sched OFFSET 0) s
    WHERE n.part = f.part AND s.version = f.version AND (f.from_at IS NULL OR n.next_at = f.from_at)
      AND (f.periods_to IS NULL OR n.periods IS NOT DISTINCT FROM f.periods_from)
  ), due AS MATERIALIZED (
    -- Numbers the arrivals in the order of the batch.
    SELECT nextval('lts.seq') AS seq, q.* FROM (
      SELECT f.ord, f.at, f.part, f.group_id, f.priority, f.client_id, f.type, coalesce(t.policy, f.policy) AS policy, coalesce(t.job, CASE WHEN t.state < ${SUCCEEDED} THEN f.job ELSE '' END) AS job,
        t.id, t.task_key, t.scheduled_at, t.state, p_worker_ids[t.worker_index] AS worker_id, t.fence, t.message,
        f.limit_key, CASE WHEN t.policy IS NULL THEN f.demand ELSE t.demand END AS demand, f.start_within, t.state = ${READY} AND f.limit_key IS NOT NULL AS is_held
      FROM found f, unnest(f.times) WITH ORDINALITY t
      WHERE NOT f.again ORDER BY f.ord, t.ordinality OFFSET 0
    ) q
  ), taken AS (
    INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
    SELECT seq, at, scheduled_at, id, group_id, priority, CASE WHEN state < ${SUCCEEDED} THEN client_id END, ${ANSWER_ACCEPTED}, task_key, type, policy, job FROM due
  ), placed AS (
    INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, task_id, job_type, limit_key, demand, start_within)
    SELECT seq, CASE WHEN state = ${WAITING} THEN own.end_of_time() WHEN is_held THEN own.held_by_key() ELSE scheduled_at END, id, part, group_id, priority, client_id,
      CASE WHEN is_held THEN ${WAITING} ELSE state END, CASE WHEN state = ${EXECUTING} THEN 1 ELSE 0 END, 0, 0,
      worker_id, fence, CASE WHEN state = ${EXECUTING} THEN at END, task_key, type, limit_key, demand, start_within
    FROM due WHERE state < ${SUCCEEDED}
  ), passed AS (
    INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) SELECT seq, at, id, state, 0, 0, 0, message FROM due WHERE state > ${SUCCEEDED}
  ), moved AS (
    UPDATE lts.schedule_next n SET next_at = coalesce(f.next_at, own.end_of_time()), fires = n.fires + f.counted,
      last_at = CASE WHEN f.ran IS NULL THEN greatest(n.last_at, f.last_counted_at) ELSE f.ran_last_at END, ran = coalesce(f.ran, n.ran),
      moved_at = CASE WHEN f.ran IS NULL THEN n.moved_at ELSE f.at END, periods = coalesce(f.periods_to, n.periods)
    FROM found f WHERE n.ctid = f.place AND f.from_at IS NOT NULL AND NOT f.is_over
  ), entered AS (
    UPDATE lts.schedule_next n SET periods = coalesce(f.periods_to, n.periods), manual_runs = coalesce(n.manual_runs + f.manual_runs, f.manual_runs, n.manual_runs),
      last_manual_at = CASE WHEN f.manual_runs IS NULL THEN n.last_manual_at ELSE f.at END
    FROM found f WHERE n.ctid = f.place AND (f.from_at IS NULL OR f.is_over) AND (f.periods_to IS NOT NULL OR f.manual_runs IS NOT NULL) AND NOT f.again
  )
  SELECT array_agg(f.ord) FILTER (WHERE NOT f.again), array_agg(f.ord) FILTER (WHERE f.again),
    array_agg(f.sched) FILTER (WHERE f.is_over AND f.from_at IS NOT NULL), array_agg(f.at) FILTER (WHERE f.is_over AND f.from_at IS NOT NULL),
    (SELECT json_build_object('ords', array_agg(d.ord), 'seqs', array_agg(d.seq), 'placements', array_agg(own.placement(d.state, CASE WHEN d.is_held THEN own.held_by_key() END)))
      FROM due d WHERE d.state < ${SUCCEEDED} HAVING count(*) > 0),
    (SELECT array_agg(own.key_note(d.part, d.group_id, d.limit_key)) FROM due d WHERE d.is_held)
  INTO v_fired, v_again, v_over, v_over_at, v_runs, v_notes FROM found f;
  IF v_notes IS NOT NULL THEN
    PERFORM own.note_keys(v_notes);
  END IF;
  IF v_fired IS NOT NULL THEN
    RETURN NEXT own.outcome('setEach', 0, '{"applied":true}', numbers => v_fired);
  END IF;
  IF v_runs IS NOT NULL THEN
    RETURN NEXT own.outcome('runsMade', 0, v_runs);
  END IF;
  IF v_again IS NOT NULL THEN
    RETURN NEXT own.outcome('setEach', 0, '{"again":true}', numbers => v_again);
  END IF;
  PERFORM own.retire(v_over[k], v_over_at[k], false) FROM generate_subscripts(v_over, 1) k;
END $$;
