-- Returns about p_want runs that the index entries have for a task, newest first. None is missing from `reached` on.
CREATE FUNCTION own.noted_tasks(p_hash bigint, p_before bigint, p_want int, OUT seqs bigint[], OUT reached bigint) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET max_parallel_workers_per_gather = 0 SET jit = off AS $$
DECLARE
  v_next CONSTANT bigint := (SELECT next_chapter FROM lts.arrivals);
  v_chapter bigint := (p_before - 1) / 262144;
  v_some bigint[];
  v_read int := 0;
BEGIN
  IF v_chapter >= v_next THEN
    seqs := ARRAY(
      SELECT b.block * 4096 + (run & 4095) FROM lts.block_task b, unnest(b.runs) run
      WHERE b.part = p_hash & 63 AND b.block BETWEEN v_next * 64 AND (p_before - 1) / 4096 AND run >> 12 = p_hash >> 6
        AND b.block * 4096 + (run & 4095) < p_before ORDER BY 1 DESC LIMIT p_want);
    reached := CASE WHEN cardinality(seqs) = p_want THEN seqs[p_want] ELSE v_next * 262144 END;
    RETURN;
  END IF;
  seqs := '{}';
  LOOP
    -- The chapters before it may all have been deleted.
    SELECT chapter INTO v_chapter FROM lts.chapter_task WHERE chapter <= v_chapter ORDER BY chapter DESC LIMIT 1;
    EXIT WHEN v_chapter IS NULL OR v_read = 1000;
    v_some := ARRAY(
      SELECT t.chapter * 262144 + (run & 262143) FROM lts.chapter_task t, unnest(t.runs) run
      WHERE t.chapter = v_chapter AND t.part = p_hash & 2047 AND run >> 18 = (p_hash >> 11) & 8191
        AND t.chapter * 262144 + (run & 262143) < p_before ORDER BY 1 DESC LIMIT p_want - cardinality(seqs));
    seqs := seqs || v_some;
    IF cardinality(seqs) >= p_want THEN
      reached := seqs[p_want];
      RETURN;
    END IF;
    v_chapter := v_chapter - 1;
    v_read := v_read + 1;
  END LOOP;
  reached := (coalesce(v_chapter, -1) + 1) * 262144;
END $$;
