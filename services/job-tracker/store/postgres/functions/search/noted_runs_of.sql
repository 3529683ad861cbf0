-- Returns about p_want runs that the index entries have for these states or a task (p_hash), newest first. None is missing from `reached`
-- on. Workers go only with final states.
CREATE FUNCTION own.noted_runs_of(
  p_states smallint[], p_hash bigint, p_groups int[], p_type text, p_workers int[], p_from bigint, p_until bigint, p_before bigint, p_want int, OUT seqs bigint[], OUT reached bigint
) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET max_parallel_workers_per_gather = 0 SET jit = off AS $$
DECLARE
  -- Index entries have no time for runs that had not ended.
  v_timed CONSTANT boolean := NOT ${NO_STATE} = ANY (p_states);
  v_by text;
  v_enough int := p_want;
  v_last bigint := (p_before - 1) / 4096;
  v_last_at bigint;
  v_first bigint;
  v_blocks bigint := 1;
  v_some bigint[];
BEGIN
  IF p_hash IS NOT NULL THEN
    SELECT n.seqs, n.reached INTO seqs, reached FROM own.noted_tasks(p_hash, p_before, p_want) n;
    RETURN;
  END IF;
  seqs := '{}';
  v_by := own.notes_index(p_states, p_groups, p_type, p_workers);
  -- Starts with one block, since most filters match many runs, and then reads more and more, since rare runs are in few
  -- blocks.
  LOOP
    IF p_workers IS NOT NULL THEN
      v_last := own.last_block_on(p_workers, p_groups, p_type, v_last);
    END IF;
    SELECT block, last_at INTO v_last, v_last_at FROM lts.block
      WHERE block <= v_last AND (NOT v_timed OR (last_at >= p_from AND first_at < p_until)) ORDER BY block DESC LIMIT 1;
    EXIT WHEN v_last IS NULL;
    v_first := greatest(0, v_last - v_blocks + 1);
    IF v_blocks > 1 THEN
      -- Behind many blocks without a match, the next ones can have millions.
      v_first := greatest(v_first, own.enough_from(v_by, p_states, p_groups, p_type, p_workers, v_first, v_last, v_enough));
      -- Few of these may have run on the worker.
      v_enough := least(2 * v_enough, 20000);
    END IF;
    IF v_blocks = 1 AND v_last_at >= p_until AND v_timed AND ${SUCCEEDED} = ANY (p_states) THEN
      -- Most runs of this block may have ended too late. Skipping them here costs a quarter of what it would cost the
      -- caller.
      v_some := ARRAY(
        SELECT i.seq FROM (
            SELECT seq, id FROM lts.instance WHERE seq >= v_last * 4096 AND seq < least((v_last + 1) * 4096, p_before)
              AND (p_type = '' OR type = p_type) AND (p_groups IS NULL OR group_id = ANY (p_groups)) ORDER BY seq DESC) i,
          LATERAL (SELECT state, ended_at, worker_id FROM lts.ended WHERE id = i.id OFFSET 0) e
        WHERE e.state = ANY (p_states) AND e.ended_at >= p_from AND e.ended_at < p_until AND (p_workers IS NULL OR e.worker_id = ANY (p_workers))
        ORDER BY 1 DESC LIMIT p_want);
    ELSIF v_by = 'worker' THEN
      v_some := ARRAY(
        SELECT b.block * 4096 + run FROM lts.block_worker b, unnest(b.runs) run WHERE b.worker_id = ANY (p_workers) AND b.block BETWEEN v_first AND v_last
          AND b.block * 4096 + run < p_before ORDER BY 1 DESC LIMIT p_want);
    ELSIF v_by = 'type' THEN
      -- The cast of the state keeps the planner from using the index of the states.
      v_some := ARRAY(
        SELECT b.block * 4096 + run FROM lts.block_kind b, own.on_workers(b.block, b.runs, p_workers) run
        WHERE b.type = ANY (ARRAY[p_type, '*']) AND b.block BETWEEN v_first AND v_last AND b.state::int = ANY (p_states::int[])
          AND b.block * 4096 + run < p_before AND (p_groups IS NULL OR b.group_id = ANY (p_groups))
        ORDER BY 1 DESC LIMIT p_want);
    ELSIF v_by = 'group' THEN
      v_some := ARRAY(
        SELECT b.block * 4096 + run FROM lts.block_kind b, own.on_workers(b.block, b.runs, p_workers) run
        WHERE b.group_id = ANY (p_groups) AND b.block BETWEEN v_first AND v_last AND b.state::int = ANY (p_states::int[]) AND b.block * 4096 + run < p_before
        ORDER BY 1 DESC LIMIT p_want);
    ELSE
      v_some := ARRAY(
        SELECT b.block * 4096 + run FROM lts.block_kind b, own.on_workers(b.block, b.runs, p_workers) run
        WHERE b.state = ANY (p_states) AND b.block BETWEEN v_first AND v_last AND b.block * 4096 + run < p_before
          AND (p_groups IS NULL OR b.group_id::bigint = ANY (p_groups)) AND (p_type = '' OR b.type || '' IN (p_type, '*'))
        ORDER BY 1 DESC LIMIT p_want);
    END IF;
    seqs := seqs || v_some;
    IF cardinality(v_some) = p_want THEN
      reached := v_some[p_want];
      RETURN;
    END IF;
    v_last := v_first - 1;
    v_blocks := v_blocks * 4;
    EXIT WHEN cardinality(seqs) >= p_want OR v_blocks > 16384;
  END LOOP;
  reached := (coalesce(v_last, -1) + 1) * 4096;
END $$;
