-- Returns the row of a key, if it has one, with the limits in force. Inlined.
CREATE OR REPLACE FUNCTION lts.key_limits(p_group int, p_key text) RETURNS TABLE (
  at tid, full_at double precision, wake_at bigint, has_own boolean, max_running int, rate double precision, in_order boolean, paused boolean
) LANGUAGE sql STABLE AS $$
  SELECT own.ctid, own.full_at, own.wake_at, num_nonnulls(own.max_running, own.starts_per_second, own.in_order, own.paused) > 0,
    coalesce(own.max_running, of_all.max_running), coalesce(own.starts_per_second, of_all.starts_per_second),
    coalesce(own.in_order, of_all.in_order, false), coalesce(own.paused, false)
  FROM (SELECT) one
    LEFT JOIN LATERAL (SELECT ctid, * FROM lts.limit_key WHERE group_id = p_group AND name = p_key OFFSET 0) own ON true
    LEFT JOIN LATERAL (SELECT * FROM lts.limit_key WHERE group_id = p_group AND name = '' OFFSET 0) of_all ON true
$$;
