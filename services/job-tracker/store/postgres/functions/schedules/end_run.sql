-- Ends a waiting run.
CREATE FUNCTION own.end_run(p_run lts.live, p_ord int, p_by int, p_at bigint) RETURNS own.outcome LANGUAGE plpgsql AS $$
BEGIN
  RETURN own.cancel_waiting(p_run, p_ord, p_at, nextval('lts.commits') * 8192,
    p_message => CASE p_by WHEN ${BY_SUSPEND} THEN 'cancelled: its schedule was suspended' WHEN ${BY_DELETE} THEN 'cancelled: its schedule was deleted' END);
END $$;
