-- Refuses commits of former owners. The rows stay locked until the commit, so that a takeover waits for it.
CREATE FUNCTION own.check_epochs(p_parts int[], p_epochs bigint[]) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  v_row record;
  v_at int := 0;
BEGIN
  FOR v_row IN SELECT o.part, o.epoch, o.backend_pid FROM lts.ownership o WHERE o.part = ANY (p_parts) ORDER BY o.part FOR UPDATE LOOP
    EXIT WHEN v_row.part <> p_parts[v_at + 1];
    v_at := v_at + 1;
    IF v_row.epoch <> p_epochs[v_at] THEN
      RAISE EXCEPTION 'partition % has epoch %, the commit came with %; another owner has it', v_row.part, v_row.epoch, p_epochs[v_at] USING ERRCODE = 'LT001';
    END IF;
    IF v_row.backend_pid IS DISTINCT FROM pg_backend_pid() THEN
      PERFORM own.note_backend(v_row.part);
    END IF;
  END LOOP;
  IF v_at < cardinality(p_parts) THEN
    RAISE EXCEPTION 'partition % has epoch none, the commit came with %; another owner has it', p_parts[v_at + 1], p_epochs[v_at + 1] USING ERRCODE = 'LT001';
  END IF;
  RETURN true;
END $$;
