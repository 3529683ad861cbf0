-- Releases partitions with these epochs. Raises the epochs, too, which fences later commits of the former owner.
CREATE FUNCTION own.release(p_parts int[], p_epochs bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  FOR v_at IN 1 .. cardinality(p_parts) LOOP
    UPDATE lts.ownership SET epoch = epoch + 1, node_id = NULL, incarnation = NULL, pid = NULL, backend_pid = NULL, backend_start = NULL, backend_name = NULL
    WHERE part = p_parts[v_at] AND epoch = p_epochs[v_at];
  END LOOP;
END $$;
