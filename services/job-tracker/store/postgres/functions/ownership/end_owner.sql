-- Ends the session in which the owner of a partition commits.
CREATE FUNCTION own.end_owner(p_part int) RETURNS void LANGUAGE sql AS $$
  SELECT pg_stat_clear_snapshot();
  SELECT pg_terminate_backend(a.pid) FROM lts.ownership o, pg_stat_activity a
  WHERE o.part = p_part AND a.pid = o.backend_pid AND a.backend_start = o.backend_start AND a.application_name = o.backend_name
    AND starts_with(a.application_name, 'lts/') AND a.pid <> pg_backend_pid()
$$;
