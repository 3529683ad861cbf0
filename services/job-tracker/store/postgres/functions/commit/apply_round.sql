-- Applies one round: the rows p_admit + 1 to p_admit + p_admit_count of p_admits, and likewise the rows of hands and
-- ends.
CREATE FUNCTION own.apply_round(
  p_admit int, p_admit_count int, p_hand int, p_hand_count int, p_end int, p_end_count int,
  p_group_ids int[], p_group_parts int[], p_client_ids int[], p_worker_ids int[], p_texts text[],
  p_admits bigint[], p_ids uuid[], p_tasks text[], p_jobs bytea, p_hands bigint[], p_ends bigint[], p_messages text[], p_owed bigint, p_careful boolean
) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_seqs bigint[];
  v_first bigint;
  v_dense boolean;
  v_placed bigint[];
  v_ords bigint[];
  v_beside int[] := '{}';
  -- Arrivals whose hand-outs and ends run in order.
  v_ordered bigint[] := '{}';
  v_hands int[];
  v_handed int := 0;
  v_ends int[];
  v_out own.outcome;
  v_one record;
  -- An earlier transition of the commit may have drawn further numbers.
  v_owed CONSTANT bigint := currval('lts.commits') * 8192;
  v_scheduled CONSTANT boolean := p_admit_count > 0 AND own.meets_schedule(p_admit, p_admit_count, p_group_ids, p_admits, p_ids, p_tasks);
BEGIN
  IF p_admit_count > 0 THEN
    v_seqs := ARRAY(SELECT nextval('lts.seq') FROM generate_series(1, p_admit_count));
    v_first := v_seqs[1];
    -- Another tracker may have drawn numbers in between.
    v_dense := v_seqs[p_admit_count] - v_first = p_admit_count - 1;
    v_placed := CASE WHEN p_careful OR v_scheduled THEN NULL ELSE own.admit_free(
      p_admit, v_seqs, p_group_ids, p_group_parts, p_client_ids, p_worker_ids, p_texts, p_admits, p_ids, p_tasks, p_jobs) END;
    IF v_placed IS NULL THEN
      WITH taken AS (
        INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
        SELECT v_seqs[k], a.created_at, a.due_at, p_ids[p_admit + k], p_group_ids[a.group_index], a.priority, p_client_ids[a.client_index], ${ANSWER_ACCEPTED},
          p_tasks[p_admit + k], p_texts[a.type_index], p_texts[a.policy_index], substring(p_jobs FROM a.job_offset FOR a.job_length)
        FROM generate_subscripts(v_seqs, 1) k, own.admit_row(p_admits, p_admit + k) a
        ON CONFLICT (id) DO NOTHING
        RETURNING seq, due_at, created_at, id, group_id, priority, client_id, task_id, type, own.key_of(policy) AS limit_key
      ), placed AS (
        INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, task_id, job_type, limit_key)
        SELECT seq, CASE WHEN due_at > created_at OR limit_key IS NULL THEN due_at ELSE own.held_by_key() END, id, p_group_parts[group_index], group_id, priority, client_id,
          CASE WHEN due_at > created_at OR limit_key IS NOT NULL THEN ${WAITING} WHEN fence < 0 THEN ${READY} ELSE ${EXECUTING} END,
          CASE WHEN starts THEN 1 ELSE 0 END, 0, 0,
          CASE WHEN starts THEN p_worker_ids[worker_index] END, CASE WHEN starts THEN fence END, CASE WHEN starts THEN created_at END, task_id, type, limit_key
        FROM (
          SELECT t.*, a.group_index, a.worker_index, a.fence, t.due_at <= t.created_at AND a.fence >= 0 AS starts
          FROM (SELECT *, CASE WHEN v_dense THEN seq - v_first + 1 ELSE array_position(v_seqs, seq) END::int AS k FROM taken OFFSET 0) t,
            own.admit_row(p_admits, p_admit + t.k) a
        ) u
        WHERE NOT v_scheduled OR (
          (SELECT 1 FROM lts.schedule s WHERE s.group_id = u.group_id AND s.task_id = u.task_id LIMIT 1) IS NULL
          AND (SELECT 1 FROM lts.schedule s WHERE s.id = u.id LIMIT 1) IS NULL)
        ON CONFLICT DO NOTHING
        RETURNING seq
      )
      SELECT array_agg(seq) INTO v_placed FROM placed;
    END IF;
    IF cardinality(v_placed) = p_admit_count THEN
      v_ords := ARRAY(SELECT a.ord FROM generate_series(1, p_admit_count) k, own.admit_row(p_admits, p_admit + k) a);
    ELSE
      v_beside := ARRAY(SELECT array_position(v_seqs, s) FROM (SELECT unnest(v_seqs) AS s EXCEPT SELECT unnest(v_placed)) l ORDER BY s);
      v_ords := ARRAY(SELECT a.ord FROM unnest(v_placed) s, own.admit_row(p_admits, p_admit + array_position(v_seqs, s)) a);
    END IF;
    IF v_placed IS NOT NULL THEN
      RETURN NEXT own.outcome(own.outcome_kind('admitted'), 0, v_ords || v_placed);
      IF strpos(array_to_string(p_texts, ''), '{"limitKey":"') > 0 THEN
        PERFORM own.note_keys(ARRAY(
          SELECT own.key_note(p_group_parts[a.group_index], p_group_ids[a.group_index], own.key_of(p_texts[a.policy_index]))
          FROM generate_series(1, p_admit_count) k, own.admit_row(p_admits, p_admit + k) a WHERE a.due_at <= a.created_at AND k <> ALL (v_beside)));
      END IF;
    END IF;
  END IF;

  IF cardinality(v_beside) > 0 AND p_hand_count + p_end_count > 0 THEN
    v_ordered := own.live_among(
      ARRAY(SELECT p_group_ids[a.group_index] FROM unnest(v_beside) k, own.admit_row(p_admits, p_admit + k) a),
      ARRAY(SELECT p_tasks[p_admit + k] FROM unnest(v_beside) k));
  END IF;

  IF p_hand_count > 0 THEN
    v_hands := ARRAY(SELECT k FROM generate_series(p_hand + 1, p_hand + p_hand_count) k, own.hand_row(p_hands, k) h WHERE h.seq <> ALL (v_ordered));
    FOR v_out IN SELECT * FROM own.hand_out(v_hands, p_hands, p_worker_ids) LOOP
      RETURN NEXT v_out;
      v_handed := v_handed + CASE WHEN v_out.what = own.outcome_kind('handedOut') THEN cardinality(v_out.numbers) ELSE 0 END;
    END LOOP;
    IF v_handed < cardinality(v_hands) AND p_end_count > 0 THEN
      -- A blocked instance starts only after the changes of this round to the one before it.
      SELECT v_ordered || own.live_among(array_agg(b.group_id), array_agg(b.task_id)) INTO v_ordered
      FROM unnest(v_hands) k, own.hand_row(p_hands, k) h, LATERAL (SELECT group_id, task_id, state FROM lts.live WHERE seq = h.seq OFFSET 0) b
      WHERE b.state = ${BLOCKED};
    END IF;
  END IF;
  IF p_end_count > 0 THEN
    v_ends := ARRAY(SELECT k FROM generate_series(p_end + 1, p_end + p_end_count) k, own.end_row(p_ends, k) e WHERE e.seq <> ALL (v_ordered));
    RETURN QUERY SELECT * FROM own.finish(v_ends, p_ends, p_messages, v_owed);
  END IF;
  IF cardinality(v_beside) = 0 AND cardinality(v_ordered) = 0 THEN
    RETURN;
  END IF;

  FOR v_one IN
    SELECT 'admit' AS kind, k, a.ord, a.group_index, a.worker_index FROM unnest(v_beside) k, own.admit_row(p_admits, p_admit + k) a
    UNION ALL SELECT 'hand', k, h.ord, 0, 0 FROM generate_series(p_hand + 1, p_hand + p_hand_count) k, own.hand_row(p_hands, k) h WHERE h.seq = ANY (v_ordered)
    UNION ALL SELECT 'end', k, e.ord, 0, 0 FROM generate_series(p_end + 1, p_end + p_end_count) k, own.end_row(p_ends, k) e WHERE e.seq = ANY (v_ordered)
    ORDER BY ord
  LOOP
    CASE v_one.kind
      WHEN 'admit' THEN
        RETURN QUERY SELECT * FROM own.admit_beside(p_admit + v_one.k, v_seqs[v_one.k], p_admits, p_ids[p_admit + v_one.k], p_tasks[p_admit + v_one.k], p_jobs,
          p_group_ids[v_one.group_index], p_group_parts[v_one.group_index], p_worker_ids[v_one.worker_index]);
      WHEN 'hand' THEN
        RETURN QUERY SELECT * FROM own.hand_out(ARRAY[v_one.k], p_hands, p_worker_ids);
      ELSE
        RETURN QUERY SELECT * FROM own.finish(ARRAY[v_one.k], p_ends, p_messages, v_owed);
    END CASE;
  END LOOP;
END $$;
