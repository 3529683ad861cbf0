-- Returns when the next waiting row or key of a partition is due, or NULL. Inlined.
CREATE FUNCTION own.next_due(p_part int) RETURNS TABLE (due_at bigint) LANGUAGE sql STABLE AS $$
  SELECT least(
    (SELECT due_at FROM lts.live WHERE part = p_part AND state = ${WAITING} AND due_at < own.end_of_time() ORDER BY due_at, seq LIMIT 1),
    (SELECT wake_at FROM lts.limit_key WHERE part = p_part AND wake_at < own.end_of_time() ORDER BY wake_at LIMIT 1))
$$;
