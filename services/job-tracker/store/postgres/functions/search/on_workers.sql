-- Returns those of some runs of a block that have ended on one of these workers; without workers, all. Appending nothing makes the server
-- uncompress an entry once, and not for each run.
CREATE FUNCTION own.on_workers(p_block bigint, p_runs smallint[], p_workers int[]) RETURNS SETOF smallint LANGUAGE sql STABLE AS $$
  SELECT unnest(p_runs) WHERE p_workers IS NULL
  UNION ALL
  SELECT run FROM (SELECT runs || '{}' AS runs FROM lts.block_worker WHERE worker_id = ANY (p_workers) AND block = p_block OFFSET 0) w,
    LATERAL (SELECT run FROM unnest(p_runs) run WHERE run = ANY (w.runs) OFFSET 0) r
  WHERE p_workers IS NOT NULL
$$;
