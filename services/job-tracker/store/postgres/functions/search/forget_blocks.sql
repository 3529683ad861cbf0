-- Deletes the index entries of blocks without remaining runs.
CREATE FUNCTION own.forget_blocks(p_blocks bigint[]) RETURNS void LANGUAGE sql
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET max_parallel_workers_per_gather = 0 SET jit = off AS $$
  WITH gone AS MATERIALIZED (
    SELECT block FROM unnest(p_blocks) block
    WHERE NOT EXISTS (SELECT 1 FROM lts.instance WHERE seq >= block * 4096 AND seq < (block + 1) * 4096)),
  kinds AS (
    DELETE FROM lts.block_kind k USING gone, unnest(ARRAY[${NO_STATE}, ${SUCCEEDED}, ${FAILED}, ${CANCELLED}, ${REPLACED}, ${LOST}, ${MISSED}, ${DISCARDED}]::smallint[]) AS s(ended) WHERE k.state = s.ended AND k.block = gone.block),
  workers AS (DELETE FROM lts.block_worker w USING gone, lts.worker k WHERE w.worker_id = k.worker_id AND w.block = gone.block),
  tasks AS (DELETE FROM lts.block_task t USING gone, generate_series(0, 63) AS p(number) WHERE t.part = p.number AND t.block = gone.block),
  chapters AS (
    DELETE FROM lts.chapter_task t USING (SELECT DISTINCT block / 64 AS chapter FROM gone) c
    WHERE t.chapter = c.chapter AND NOT EXISTS (SELECT 1 FROM lts.instance WHERE seq >= c.chapter * 262144 AND seq < (c.chapter + 1) * 262144)),
  late AS (DELETE FROM lts.ended_late l USING gone WHERE l.seq >= gone.block * 4096 AND l.seq < (gone.block + 1) * 4096)
  DELETE FROM lts.block b USING gone WHERE b.block = gone.block
$$;
