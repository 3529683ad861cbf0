-- Marks a write and deletes the process's marks from p_oldest up to its confirmed one. Returns a row only if the write is
-- refused.
CREATE OR REPLACE FUNCTION lts.probe(p_writer uuid, p_confirmed bigint, p_next bigint, p_oldest bigint)
RETURNS TABLE (has_moved boolean, has_mark boolean, was_safe boolean, last_commit_at bigint, is_restored boolean) LANGUAGE plpgsql
SET enable_seqscan = off SET jit = off SET max_parallel_workers_per_gather = 0 AS $$
BEGIN
  PERFORM lts.mark_write(p_writer, p_confirmed, p_next);
  DELETE FROM lts.write_mark WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM lts.write_mark WHERE writer = p_writer AND number >= p_oldest AND number < p_confirmed FOR UPDATE SKIP LOCKED));
  IF p_confirmed = 0 THEN
    UPDATE lts.meta SET lineage = lts.lineage() WHERE lineage IS NULL OR starts_with(lts.lineage(), lineage || '/');
    -- Ended processes are forgotten by their number and not by their age, since the clock may jump.
    DELETE FROM lts.write_mark WHERE writer IN (SELECT writer FROM lts.write_mark GROUP BY writer ORDER BY max(at) DESC OFFSET 1000);
  END IF;
EXCEPTION WHEN SQLSTATE 'LT003' THEN
  RETURN QUERY
  SELECT coalesce(lts.has_moved(m.lineage, lts.lineage()), false), lts.has_mark(p_writer, p_confirmed, p_next), coalesce(w.is_safe, false), coalesce(w.at, 0),
    coalesce(split_part(m.lineage, '/', 1) <> split_part(lts.lineage(), '/', 1), false)
      -- A logical subscriber has other tables too, and is no dump. Its cutover is safe only after a clean stop.
      AND (NOT EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = 'lts.meta'::regclass) OR EXISTS (SELECT FROM lts.ownership WHERE incarnation <> ''))
  FROM lts.meta m LEFT JOIN (SELECT is_safe, at FROM lts.write_mark ORDER BY at DESC LIMIT 1) w ON true;
END $$;
