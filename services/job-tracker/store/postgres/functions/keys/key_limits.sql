-- Returns the row of a key, if it has one, with the limits in force. A counter, ^1^key, has the limits, the pause and the rest
-- of its main key, and a key of steps, ~key, only the pause and the rest. Inlined.
CREATE FUNCTION own.key_limits(p_group int, p_key text) RETURNS TABLE (
  at tid, full_at double precision, wake_at bigint, has_own boolean, max_running int, rate double precision, in_order boolean, paused boolean,
  rests_until bigint, burst_ms int
) LANGUAGE sql STABLE AS $$
  SELECT of_key.ctid, of_key.full_at, of_key.wake_at, num_nonnulls(of_key.max_running, of_key.starts_per_second, of_key.in_order, of_key.paused) > 0,
    coalesce(of_key.max_running, main.max_running, of_all.max_running), coalesce(of_key.starts_per_second, main.starts_per_second, of_all.starts_per_second),
    coalesce(of_key.in_order, main.in_order, of_all.in_order, false), coalesce(of_key.paused, main.paused, false),
    CASE WHEN main.paused THEN own.end_of_time() ELSE coalesce(of_key.rests_until, main.rests_until) END,
    (SELECT coalesce(burst_ms, ${EVEN_BURST_MS}) FROM lts.node_group WHERE group_id = p_group)
  FROM (SELECT) one
    LEFT JOIN LATERAL (SELECT ctid, * FROM lts.limit_key WHERE group_id = p_group AND name = p_key OFFSET 0) of_key ON true
    LEFT JOIN LATERAL (SELECT * FROM lts.limit_key WHERE group_id = p_group AND name = '' AND left(p_key, 1) <> '~' OFFSET 0) of_all ON true
    LEFT JOIN LATERAL (
      SELECT k.paused, k.rests_until, k.max_running, k.starts_per_second, k.in_order FROM lts.limit_key k
      WHERE k.group_id = p_group AND k.name = substr(p_key, 4) AND left(p_key, 1) = '^'
      UNION ALL SELECT k.paused, k.rests_until, NULL, NULL, NULL FROM lts.limit_key k
      WHERE k.group_id = p_group AND k.name = substr(p_key, 2) AND left(p_key, 1) = '~' OFFSET 0) main ON true
$$;
