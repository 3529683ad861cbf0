-- Raises the epochs for this owner, in order. Ends the session of a commit that blocks this for 500 ms, of which nothing is stored then.
-- Ends only the session that the owner has recorded, and only if it belongs to a tracker.
CREATE FUNCTION own.take(p_parts int[], p_node text, p_incarnation text, p_pid int, p_at bigint) RETURNS TABLE (part int, epoch bigint) LANGUAGE plpgsql
SET lock_timeout = '500ms' AS $$
#variable_conflict use_column
DECLARE
  v_part int;
BEGIN
  FOR v_part IN SELECT DISTINCT unnest(p_parts) ORDER BY 1 LOOP
    FOR v_try IN 1 .. 10 LOOP
      BEGIN
        RETURN QUERY UPDATE lts.ownership o SET epoch = o.epoch + 1, node_id = p_node, incarnation = p_incarnation, pid = p_pid, taken_at = p_at
        WHERE o.part = v_part RETURNING o.part, o.epoch;
        IF NOT FOUND THEN
          RAISE EXCEPTION 'the store has no partition %', v_part USING ERRCODE = 'LT002';
        END IF;
        PERFORM own.note_backend(v_part);
        EXIT;
      EXCEPTION WHEN lock_not_available THEN
        IF v_try = 10 THEN
          RAISE EXCEPTION 'partition % is locked by session %', v_part, (SELECT string_agg(DISTINCT l.pid::text, ', ') FROM pg_locks l
            WHERE l.relation = 'lts.ownership'::regclass AND l.mode <> 'AccessShareLock' AND l.pid <> pg_backend_pid()) USING ERRCODE = '55P03';
        END IF;
        PERFORM own.end_owner(v_part);
      END;
    END LOOP;
  END LOOP;
END $$;
