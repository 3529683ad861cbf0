-- Indexes the tasks of the next chapter when all its blocks are indexed. Called after the blocks were indexed.
CREATE FUNCTION own.note_chapter() RETURNS boolean LANGUAGE plpgsql
SET enable_seqscan = off SET max_parallel_workers_per_gather = 0 SET jit = off AS $$
DECLARE
  v_arrivals lts.arrivals;
  v_first bigint;
BEGIN
  SELECT * INTO v_arrivals FROM lts.arrivals FOR NO KEY UPDATE SKIP LOCKED;
  -- The blocks before it may all have been deleted.
  v_first := greatest(v_arrivals.next_chapter, (SELECT block FROM lts.block ORDER BY block LIMIT 1) / 64) * 64;
  IF v_arrivals IS NULL OR v_arrivals.next_block < v_first + 64 THEN
    RETURN false;
  END IF;
  INSERT INTO lts.chapter_task (chapter, part, runs)
    SELECT v_first / 64, hash & 2047, array_agg((((hash >> 11) & 8191) << 18) + place) FROM (
      SELECT ((run >> 12) << 6) | b.part AS hash, (b.block - v_first)::int * 4096 + (run & 4095) AS place FROM lts.block_task b, unnest(b.runs) run
      WHERE b.part = ANY (ARRAY(SELECT generate_series(0, 63))::smallint[]) AND b.block >= v_first AND b.block < v_first + 64) task
    GROUP BY 2;
  DELETE FROM lts.block_task WHERE part = ANY (ARRAY(SELECT generate_series(0, 63))::smallint[]) AND block >= v_first AND block < v_first + 64;
  UPDATE lts.arrivals SET next_chapter = v_first / 64 + 1;
  RETURN true;
END $$;
