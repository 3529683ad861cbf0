-- Corrects the times that were postponed by a clock that was ahead of p_now.
CREATE FUNCTION own.undo_ahead(p_part int, p_now bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  -- A retry keeps its delay, which counts from the end of the attempt.
  UPDATE lts.live l SET due_at = p_now + greatest(0, l.due_at - a.ended_at) FROM lts.attempt a
  WHERE l.part = p_part AND l.state = ${WAITING} AND l.due_at > p_now AND l.due_at < own.end_of_time() AND a.id = l.id AND a.attempt = l.attempts AND a.ended_at > p_now;
  -- Rows that were due at their arrival or when they were promoted are due now.
  UPDATE lts.live SET due_at = p_now WHERE part = p_part AND state = ${READY} AND due_at > p_now;
  UPDATE lts.live l SET due_at = p_now FROM lts.instance i WHERE l.part = p_part AND l.state = ${BLOCKED} AND l.due_at > p_now AND i.id = l.id AND i.due_at <= i.created_at;
  UPDATE lts.live SET assigned_at = p_now WHERE part = p_part AND state >= ${EXECUTING} AND assigned_at > p_now;
  UPDATE lts.limit_key SET wake_at = 0 WHERE part = p_part AND wake_at > p_now AND wake_at < own.end_of_time();
  UPDATE lts.feedback SET next_at = p_now WHERE part = p_part AND next_at > p_now;
  UPDATE lts.schedule_next n SET next_at = p_now, moved_at = p_now, 
    ran = coalesce(own.new_series(n.ran, s.created_at, n.last_at, p_now || ':' || p_now || '-?'), p_now || ':' || p_now || '-?'),
    last_at = CASE WHEN n.last_at <= p_now THEN n.last_at END
  FROM lts.schedule s
  WHERE s.sched = n.sched AND s.state = ${SCHEDULE_ACTIVE} AND n.part = p_part AND n.next_at > p_now AND n.next_at < own.end_of_time()
    AND greatest(n.moved_at, s.updated_at) > p_now;
  UPDATE lts.schedule SET updated_at = p_now WHERE part = p_part AND updated_at > p_now;
END $$;
