-- Stores the server process of the owner, so that a takeover that it blocks can end it.
CREATE FUNCTION own.note_backend(p_part int) RETURNS void LANGUAGE sql AS $$
  UPDATE lts.ownership o SET backend_pid = a.pid, backend_start = a.backend_start, backend_name = a.application_name
  FROM pg_stat_get_activity(pg_backend_pid()) a WHERE o.part = p_part
$$;
