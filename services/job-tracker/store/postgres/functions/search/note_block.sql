-- Indexes a block in one statement, so its rows are from one moment. p_again: whether the block was indexed before.
CREATE FUNCTION own.note_block(p_block bigint, p_again boolean) RETURNS void LANGUAGE plpgsql
SET enable_seqscan = off SET enable_nestloop = off SET enable_mergejoin = off SET max_parallel_workers_per_gather = 0 SET plan_cache_mode = force_generic_plan SET jit = off AS $$
BEGIN
  WITH arrived AS MATERIALIZED (
    SELECT (i.seq & 4095)::int AS place, i.seq, i.group_id, i.type, i.answer, own.task_hash(i.task_id) AS hash, coalesce(e.state, ${NO_STATE}) AS state, e.ended_at, e.worker_id
    FROM lts.instance i LEFT JOIN own.ends_of(p_block) e ON e.id = i.id
    WHERE i.seq >= p_block * 4096 AND i.seq < (p_block + 1) * 4096 AND i.answer <> ${ANSWER_DUPLICATE}),
  old_block AS (DELETE FROM lts.block WHERE p_again AND block = p_block),
  old_kinds AS (DELETE FROM lts.block_kind WHERE p_again AND state IN (${NO_STATE}, ${SUCCEEDED}, ${FAILED}, ${CANCELLED}, ${REPLACED}, ${LOST}, ${MISSED}, ${DISCARDED}) AND block = p_block),
  old_workers AS (DELETE FROM lts.block_worker WHERE p_again AND worker_id = ANY (ARRAY(SELECT worker_id FROM lts.worker)) AND block = p_block),
  old_tasks AS (DELETE FROM lts.block_task WHERE p_again AND part = ANY (ARRAY(SELECT generate_series(0, 63))::smallint[]) AND block = p_block),
  -- Ends that the new index entries will contain.
  known AS (DELETE FROM lts.ended_late WHERE seq >= p_block * 4096 AND seq < (p_block + 1) * 4096),
  new_block AS (
    INSERT INTO lts.block (block, first_at, last_at)
    SELECT p_block, coalesce(min(ended_at), 0), coalesce(max(ended_at), 0) FROM arrived HAVING count(*) > 0),
  kinds AS MATERIALIZED (
    SELECT group_id, state, type, array_agg(place::smallint) AS runs, row_number() OVER (ORDER BY count(*) DESC) AS nth FROM arrived WHERE answer < ${ANSWER_DUPLICATE} GROUP BY 1, 2, 3),
  new_kinds AS (
    INSERT INTO lts.block_kind (block, group_id, state, type, runs)
    SELECT p_block, group_id, state, type, runs FROM kinds WHERE nth <= 256
    UNION ALL SELECT p_block, group_id, state, '*', array_agg(place) FROM kinds, unnest(runs) place WHERE nth > 256 GROUP BY group_id, state),
  new_workers AS (
    INSERT INTO lts.block_worker (block, worker_id, runs, group_ids, types)
    SELECT p_block, worker_id, runs, ARRAY(SELECT DISTINCT unnest(group_ids)), ARRAY(SELECT DISTINCT unnest(types)) FROM (
      SELECT worker_id, array_agg(place::smallint) AS runs, array_agg(group_id) AS group_ids, array_agg(type) AS types
      FROM arrived WHERE worker_id IS NOT NULL GROUP BY worker_id) w)
  INSERT INTO lts.block_task (block, part, runs)
  SELECT p_block, hash & 63, array_agg(((hash >> 6) * 4096 + place)::int) FROM arrived
    WHERE p_block / 64 >= (SELECT next_chapter FROM lts.arrivals) GROUP BY hash & 63;
END $$;
