-- Whether most runs of a block have ended, or its last arrival was ten seconds ago. Before that, the block would have to be indexed twice.
CREATE FUNCTION own.is_settled(p_block bigint) RETURNS boolean LANGUAGE sql STABLE
SET enable_seqscan = off SET max_parallel_workers_per_gather = 0 AS $$
  SELECT (SELECT count(*) FROM (SELECT 1 FROM lts.live WHERE seq >= p_block * 4096 AND seq < (p_block + 1) * 4096 LIMIT 65) l) <= 64 OR
    abs((SELECT created_at FROM lts.instance WHERE seq < (p_block + 1) * 4096 ORDER BY seq DESC LIMIT 1) - extract(epoch FROM clock_timestamp()) * 1000) >= 10000
$$;
