-- Ends a waiting run.
CREATE OR REPLACE FUNCTION lts.end_run(p_run lts.live, p_ord bigint, p_by int, p_at bigint) RETURNS lts.outcome LANGUAGE plpgsql AS $$
BEGIN
  RETURN lts.cancel_waiting(p_run, p_ord, p_at, nextval('lts.commits') * 8192, CASE WHEN p_by < ${BY_CANCEL} THEN ${CANCELLED} ELSE ${NO_STATE} END,
    CASE p_by WHEN ${BY_SUSPEND} THEN 'cancelled: its schedule was suspended' WHEN ${BY_DELETE} THEN 'cancelled: its schedule was deleted' END);
END $$;
