-- Ends a waiting run.
CREATE OR REPLACE FUNCTION lts.end_run(p_run lts.live, p_ord bigint, p_by int, p_at bigint) RETURNS lts.outcome LANGUAGE plpgsql AS $$
BEGIN
  RETURN lts.cancel_waiting(p_run, p_ord, p_at, nextval('lts.commits') * 8192, CASE WHEN p_by < 3 THEN 7 ELSE 0 END,
    CASE p_by WHEN 1 THEN 'cancelled: its schedule was suspended' WHEN 2 THEN 'cancelled: its schedule was deleted' END);
END $$;
