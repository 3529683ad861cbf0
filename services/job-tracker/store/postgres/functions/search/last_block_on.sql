-- Returns the newest block up to p_last in which one of these workers may have run the type and one of the groups.
CREATE FUNCTION own.last_block_on(p_workers int[], p_groups int[], p_type text, p_last bigint) RETURNS bigint LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_sort = off AS $$
BEGIN
  RETURN (SELECT max(b.block) FROM unnest(p_workers) wanted, LATERAL (
    SELECT block FROM lts.block_worker
    WHERE worker_id = wanted AND block <= p_last
      AND (types IS NULL OR ((p_type = '' OR p_type = ANY (types)) AND (p_groups IS NULL OR group_ids && p_groups)))
    ORDER BY block DESC LIMIT 1) b);
END $$;
