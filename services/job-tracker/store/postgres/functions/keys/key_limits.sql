-- Returns the row of a key, if it has one, with the limits in force. A key of steps, ~key, has only the pause and the rest
-- of its main key. Inlined.
CREATE OR REPLACE FUNCTION lts.key_limits(p_group int, p_key text) RETURNS TABLE (
  at tid, full_at double precision, wake_at bigint, has_own boolean, max_running int, rate double precision, in_order boolean, paused boolean,
  rests_until bigint, burst_ms int
) LANGUAGE sql STABLE AS $$
  SELECT own.ctid, own.full_at, own.wake_at, num_nonnulls(own.max_running, own.starts_per_second, own.in_order, own.paused) > 0,
    coalesce(own.max_running, of_all.max_running), coalesce(own.starts_per_second, of_all.starts_per_second),
    coalesce(own.in_order, of_all.in_order, false), coalesce(own.paused, main.paused, false),
    CASE WHEN main.paused THEN lts.end_of_time() ELSE coalesce(own.rests_until, main.rests_until) END,
    (SELECT coalesce(burst_ms, 1000) FROM lts.node_group WHERE group_id = p_group)
  FROM (SELECT) one
    LEFT JOIN LATERAL (SELECT ctid, * FROM lts.limit_key WHERE group_id = p_group AND name = p_key OFFSET 0) own ON true
    LEFT JOIN LATERAL (SELECT * FROM lts.limit_key WHERE group_id = p_group AND name = '' AND left(p_key, 1) <> '~' OFFSET 0) of_all ON true
    LEFT JOIN LATERAL (SELECT * FROM lts.limit_key WHERE group_id = p_group AND name = substr(p_key, 2) AND left(p_key, 1) = '~' OFFSET 0) main ON true
$$;
