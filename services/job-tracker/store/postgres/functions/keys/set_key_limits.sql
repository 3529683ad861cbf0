-- Sets the limits of a key, or with the key '' those for all keys of the group.
CREATE FUNCTION own.set_key_limits(p_part int, p_group int, p_key text, p_limits jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lts.limit_key (group_id, name, part, max_running, starts_per_second, in_order, paused)
  VALUES (p_group, p_key, p_part, (p_limits ->> 'maxRunning')::int, (p_limits ->> 'startsPerSecond')::double precision,
    (p_limits ->> 'inOrder')::boolean, (p_limits ->> 'isPaused')::boolean)
  ON CONFLICT (group_id, name) DO UPDATE SET max_running = excluded.max_running, starts_per_second = excluded.starts_per_second,
    in_order = excluded.in_order, paused = excluded.paused;
  IF p_key <> '' THEN
    PERFORM own.note_family(p_part, p_group, p_key);
    RETURN;
  END IF;
  DELETE FROM lts.limit_key WHERE group_id = p_group AND name = '' AND num_nonnulls(max_running, starts_per_second, in_order, paused) = 0;
  UPDATE lts.limit_key SET wake_at = 0 WHERE group_id = p_group AND wake_at > 0;
  INSERT INTO lts.limit_key (group_id, name, part, wake_at) SELECT DISTINCT p_group, limit_key, p_part, 0 FROM (
    (SELECT group_id, limit_key FROM lts.live WHERE part = p_part AND state >= ${EXECUTING} OFFSET 0)
    UNION ALL (SELECT group_id, limit_key FROM lts.live WHERE group_id = p_group AND state = ${READY} ORDER BY priority, due_at, seq LIMIT 10000)
    UNION ALL SELECT group_id, name FROM lts.key_hold WHERE group_id = p_group) l
  WHERE group_id = p_group AND limit_key IS NOT NULL
  ON CONFLICT (group_id, name) DO UPDATE SET wake_at = 0;
END $$;
