-- Applies the admits, hand-outs and ends of a round, in which no two hand-outs or ends name the same arrival.
--
-- Most of them are independent, and a few statements apply all of a kind. The order matters only for admits whose task or
-- id is in use, for starts of a blocked instance, and for the hand-outs and ends of the same tasks. These few run last, one
-- by one in the order of the batch.
CREATE FUNCTION own.apply_runs(
  p_admits own.admit[], p_jobs bytea, p_hands own.hand[], p_ends own.attempt_end[], p_group_ids int[], p_client_ids int[], p_worker_ids int[],
  p_has_keyed_starts boolean, p_careful boolean
) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  -- The arrival of each admit, and those whose task and id were free.
  v_seqs bigint[];
  v_placed bigint[];
  -- The decision of the keys, see own.judge_starts.
  v_refused boolean[];
  -- Positions of the remaining admits.
  v_beside bigint[];
  -- Arrivals whose hand-outs and ends run in order.
  v_ordered bigint[];
  v_hands own.hand[] := p_hands;
  v_ends own.attempt_end[] := p_ends;
  v_handed_count int := 0;
  v_ords bigint[];
  v_held_ords bigint[];
  v_notes text[];
  v_outcome own.outcome;
  v_next record;
BEGIN
  IF cardinality(p_admits) > 0 THEN
    v_seqs := ARRAY(SELECT nextval('lts.seq') FROM generate_series(1, cardinality(p_admits)));
    IF p_has_keyed_starts THEN
      v_refused := own.judge_starts(p_admits, p_group_ids);
    END IF;
    v_placed := own.admit_free(p_admits, p_jobs, v_seqs, p_group_ids, p_client_ids, p_worker_ids, v_refused, p_careful);
    IF cardinality(v_placed) < cardinality(v_seqs) THEN
      v_beside := ARRAY(SELECT array_position(v_seqs, seq) FROM (SELECT unnest(v_seqs) AS seq EXCEPT SELECT unnest(v_placed)) s);
    END IF;
    SELECT array_agg(a.ord), array_agg(a.ord) FILTER (WHERE v_refused[a.ordinality]),
      array_agg(own.key_note(a.part, p_group_ids[a.group_index], a.limit_key))
        FILTER (WHERE a.limit_key IS NOT NULL AND a.due_at <= a.created_at AND (a.fence IS NULL OR v_refused[a.ordinality]))
    INTO v_ords, v_held_ords, v_notes FROM unnest(p_admits) WITH ORDINALITY a WHERE v_beside IS NULL OR a.ordinality <> ALL (v_beside);
    RETURN NEXT own.outcome('admitted', 0, numbers => v_ords || v_placed);
    IF v_held_ords IS NOT NULL THEN
      RETURN NEXT own.outcome('setEach', 0, '{"placement":"heldByKey"}', numbers => v_held_ords);
    END IF;
    IF v_notes IS NOT NULL THEN
      PERFORM own.note_keys(v_notes);
    END IF;
    IF v_beside IS NOT NULL AND cardinality(p_hands) + cardinality(p_ends) > 0 THEN
      SELECT own.live_among(array_agg(p_group_ids[a.group_index]), array_agg(a.task_id)) INTO v_ordered
      FROM unnest(p_admits) WITH ORDINALITY a WHERE a.ordinality = ANY (v_beside);
      v_hands := ARRAY(SELECT h FROM unnest(p_hands) h WHERE h.seq <> ALL (v_ordered));
    END IF;
  END IF;

  IF cardinality(v_hands) > 0 THEN
    FOR v_outcome IN SELECT * FROM own.hand_out(v_hands, p_worker_ids) LOOP
      RETURN NEXT v_outcome;
      IF v_outcome.kind = 'handedOut' THEN
        v_handed_count := cardinality(v_outcome.numbers);
      END IF;
    END LOOP;
    IF v_handed_count < cardinality(v_hands) AND cardinality(p_ends) > 0 THEN
      -- A blocked instance starts only after the changes of this round to the one before it.
      SELECT v_ordered || own.live_among(array_agg(b.group_id), array_agg(b.task_id)) INTO v_ordered
      FROM unnest(v_hands) h, LATERAL (SELECT group_id, task_id, state FROM lts.live WHERE seq = h.seq OFFSET 0) b
      WHERE b.state = ${BLOCKED};
    END IF;
  END IF;

  IF v_ordered IS NOT NULL THEN
    v_ends := ARRAY(SELECT e FROM unnest(p_ends) e WHERE e.seq <> ALL (v_ordered));
  END IF;
  IF cardinality(v_ends) > 0 THEN
    RETURN QUERY SELECT * FROM own.finish(v_ends);
  END IF;
  IF v_beside IS NULL AND v_ordered IS NULL THEN
    RETURN;
  END IF;

  FOR v_next IN
    SELECT 'admit' AS kind, a.ord, a.ordinality AS at FROM unnest(p_admits) WITH ORDINALITY a WHERE a.ordinality = ANY (v_beside)
    UNION ALL SELECT 'hand', h.ord, h.ordinality FROM unnest(p_hands) WITH ORDINALITY h WHERE h.seq = ANY (v_ordered)
    UNION ALL SELECT 'end', e.ord, e.ordinality FROM unnest(p_ends) WITH ORDINALITY e WHERE e.seq = ANY (v_ordered)
    ORDER BY ord
  LOOP
    CASE v_next.kind
      WHEN 'admit' THEN
        RETURN NEXT own.admit_beside(p_admits[v_next.at], p_jobs, v_seqs[v_next.at], p_group_ids, p_worker_ids, v_refused[v_next.at]);
      WHEN 'hand' THEN
        RETURN QUERY SELECT * FROM own.hand_out(ARRAY[p_hands[v_next.at]], p_worker_ids);
      WHEN 'end' THEN
        RETURN QUERY SELECT * FROM own.finish(ARRAY[p_ends[v_next.at]]);
    END CASE;
  END LOOP;
END $$;
