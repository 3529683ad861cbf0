-- Deletes the results that receivers have acknowledged.
CREATE FUNCTION own.take_feedback(p_ids uuid[]) RETURNS void LANGUAGE plpgsql
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
BEGIN
  DELETE FROM lts.feedback WHERE id = ANY (p_ids);
END $$;
