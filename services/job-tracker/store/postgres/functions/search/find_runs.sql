-- Returns about p_want runs that may match, newest first, from those before an arrival. None is missing from `reached` on. p_states has at
-- least one state, as in the contract. The caller has to check each run, since index entries may be older than its state.
CREATE FUNCTION own.find_runs(
  p_group text, p_task text, p_type text, p_worker text, p_states smallint[], p_from bigint, p_until bigint, p_before bigint, p_want int, OUT seqs bigint[], OUT reached bigint
) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET max_parallel_workers_per_gather = 0 SET jit = off AS $$
DECLARE
  v_groups CONSTANT int[] := own.chosen_groups(p_group);
  v_workers CONSTANT int[] := ARRAY(SELECT worker_id FROM lts.worker WHERE node_id = p_worker);
  v_hash CONSTANT bigint := own.task_hash(p_task);
  v_ended CONSTANT smallint[] := ARRAY(SELECT state FROM unnest(p_states) state WHERE state >= ${SUCCEEDED});
  -- The queues of live runs have no type, so these runs are found by index entries.
  v_open boolean := p_task = '' AND p_type <> '' AND cardinality(v_ended) < cardinality(p_states);
  -- Whether runs in any state match.
  v_any boolean := p_task <> '' OR (cardinality(v_ended) = 7 AND p_worker = '' AND p_from = 0 AND p_until >= 9007199254740991);
  v_noted bigint;
  v_first bigint;
  v_some bigint[];
  v_reached bigint;
  v_state smallint;
BEGIN
  seqs := '{}';
  reached := 0;
  IF (p_group <> '' AND v_groups = '{}') OR (p_worker <> '' AND v_workers = '{}') THEN
    RETURN;
  END IF;
  IF p_task = '' AND p_type = '' THEN
    -- Live runs are found by their own indexes. Waiting ones have no worker.
    FOREACH v_state IN ARRAY ARRAY[${BLOCKED}, ${WAITING}, ${READY}, ${EXECUTING}, ${CANCELLING}]::smallint[] LOOP
      CONTINUE WHEN NOT greatest(v_state, ${WAITING}::smallint) = ANY (p_states) OR (v_state < ${EXECUTING} AND p_worker <> '');
      IF v_state = ${WAITING} AND p_until < 9007199254740991 THEN
        -- Waiting runs are in the order of their due times.
        seqs := seqs || ARRAY(
          SELECT seq FROM lts.live WHERE state = ${WAITING} AND part = ANY (ARRAY(SELECT part FROM lts.ownership)) AND due_at >= p_from AND due_at < p_until
            AND seq < p_before LIMIT 20000);
        CONTINUE WHEN cardinality(seqs) < 20000;
      END IF;
      IF (SELECT count(*) FROM (SELECT 1 FROM lts.live WHERE state = v_state LIMIT 20000) l) < 20000 THEN
        v_some := ARRAY(
          SELECT l.seq FROM (SELECT seq, due_at, group_id FROM lts.live WHERE state = v_state OFFSET 0) l
          WHERE l.seq < p_before AND (p_group = '' OR l.group_id = ANY (v_groups)) AND l.due_at >= p_from AND l.due_at < p_until ORDER BY l.seq DESC LIMIT p_want);
      ELSE
        -- With so many live runs, the index entries find the matching ones.
        v_open := true;
        CONTINUE;
      END IF;
      seqs := seqs || v_some;
      IF cardinality(v_some) = p_want THEN
        reached := greatest(reached, v_some[p_want]);
      END IF;
    END LOOP;
  END IF;
  IF p_task = '' THEN
    v_any := v_any OR v_open;
    v_some := ARRAY(
      SELECT seq FROM lts.ended_late WHERE seq < p_before AND state = ANY (v_ended) AND ended_at >= p_from AND ended_at < p_until
        AND (p_worker = '' OR worker_id = ANY (v_workers)) ORDER BY seq DESC LIMIT p_want);
    seqs := seqs || v_some;
    IF cardinality(v_some) = p_want THEN
      reached := greatest(reached, v_some[p_want]);
    END IF;
  END IF;
  SELECT next_block * 4096 INTO v_noted FROM lts.arrivals;
  IF p_task = '' AND v_ended = '{}' AND NOT v_open THEN
    -- All live runs were already found.
    NULL;
  ELSIF p_before > v_noted THEN
    -- The newest arrivals have no index entries yet.
    v_first := greatest(v_noted, (SELECT seq FROM lts.instance WHERE seq < p_before ORDER BY seq DESC OFFSET 4999 LIMIT 1));
    seqs := seqs || ARRAY(
      SELECT i.seq FROM lts.instance i WHERE i.seq >= v_first AND i.seq < p_before AND (p_type = '' OR i.type = p_type) AND (p_group = '' OR i.group_id = ANY (v_groups))
        AND (p_task = '' OR own.task_hash(i.task_id) = v_hash)
        AND (v_any OR EXISTS (
          SELECT 1 FROM lts.ended e WHERE e.id = i.id AND e.state = ANY (v_ended) AND e.ended_at >= p_from AND e.ended_at < p_until
            AND (p_worker = '' OR e.worker_id = ANY (v_workers)))));
    reached := greatest(reached, v_first);
  ELSE
    IF p_task <> '' OR v_ended <> '{}' THEN
      SELECT n.seqs, n.reached INTO v_some, v_reached FROM own.noted_runs_of(
        v_ended, CASE WHEN p_task <> '' THEN v_hash END, CASE WHEN p_group <> '' THEN v_groups END, p_type, CASE WHEN p_worker <> '' THEN v_workers END,
        p_from, p_until, p_before, p_want) n;
      seqs := seqs || v_some;
      reached := greatest(reached, v_reached);
    END IF;
    IF v_open THEN
      SELECT n.seqs, n.reached INTO v_some, v_reached FROM own.noted_runs_of(
        ARRAY[${NO_STATE}]::smallint[], NULL, CASE WHEN p_group <> '' THEN v_groups END, p_type, NULL, p_from, p_until, p_before, p_want) n;
      seqs := seqs || v_some;
      reached := greatest(reached, v_reached);
    END IF;
  END IF;
  seqs := ARRAY(SELECT DISTINCT seq FROM unnest(seqs) seq WHERE seq >= reached AND seq < p_before ORDER BY seq DESC);
  -- Blocks may have far more matching runs.
  IF cardinality(seqs) > 2 * p_want THEN
    seqs := seqs[:p_want];
    reached := seqs[p_want];
  END IF;
END $$;
