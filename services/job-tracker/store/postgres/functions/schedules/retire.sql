-- Ends a schedule.
CREATE OR REPLACE FUNCTION lts.retire(p_sched bigint, p_at bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_gone lts.schedule;
BEGIN
  DELETE FROM lts.schedule WHERE sched = p_sched RETURNING * INTO v_gone;
  DELETE FROM lts.schedule_next WHERE sched = p_sched;
  PERFORM lts.keep_schedule(v_gone, p_at);
END $$;
