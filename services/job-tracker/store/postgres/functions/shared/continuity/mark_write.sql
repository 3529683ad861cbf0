-- Marks a write, or refuses it (LT003) if the store may have gone back in time. This is part of each commit, because a
-- pooler can change the server without the client's knowledge.
CREATE OR REPLACE FUNCTION lts.mark_write(p_writer uuid, p_confirmed bigint, p_next bigint) RETURNS boolean LANGUAGE plpgsql
SET enable_seqscan = off SET plan_cache_mode = force_generic_plan SET jit = off SET max_parallel_workers_per_gather = 0 AS $$
BEGIN
  -- The insert comes first, so that a standby answers as it does to any write.
  INSERT INTO lts.write_mark (writer, number, at, is_safe)
  VALUES (p_writer, p_next, extract(epoch FROM clock_timestamp()) * 1000,
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local'));
  IF NOT lts.has_mark(p_writer, p_confirmed, p_next) OR lts.has_moved((SELECT lineage FROM lts.meta WHERE one = 1), lts.lineage()) THEN
    RAISE EXCEPTION 'the store was restored, or has moved to another server' USING ERRCODE = 'LT003';
  END IF;
  RETURN true;
END $$;
