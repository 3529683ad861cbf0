-- Returns the ends of the runs of a block. A lookup of each id takes ten times as long as reading a range of ids, which works as long as
-- ids were made when their jobs arrived.
CREATE FUNCTION own.ends_of(p_block bigint) RETURNS TABLE (id uuid, state smallint, ended_at bigint, worker_id int) LANGUAGE plpgsql STABLE ROWS 4096
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET max_parallel_workers_per_gather = 0 SET plan_cache_mode = force_generic_plan SET jit = off AS $$
DECLARE
  v_first uuid;
  v_last uuid;
  v_took_ms bigint;
BEGIN
  -- The array keeps the planner from scanning all ids until it finds the block.
  SELECT ids[1], ids[cardinality(ids)], took_ms INTO v_first, v_last, v_took_ms FROM (
    SELECT array_agg(i.id ORDER BY i.id) AS ids, max(created_at) - min(created_at) AS took_ms
    FROM lts.instance i WHERE seq >= p_block * 4096 AND seq < (p_block + 1) * 4096) arrived;
  IF lts.time_of(v_last) - lts.time_of(v_first) <= 3 * v_took_ms + 500 THEN
    RETURN QUERY SELECT e.id, e.state, e.ended_at, e.worker_id FROM lts.ended e WHERE e.id >= v_first AND e.id <= v_last;
  ELSE
    RETURN QUERY SELECT e.id, e.state, e.ended_at, e.worker_id FROM lts.instance i JOIN lts.ended e ON e.id = i.id
      WHERE i.seq >= p_block * 4096 AND i.seq < (p_block + 1) * 4096;
  END IF;
END $$;
