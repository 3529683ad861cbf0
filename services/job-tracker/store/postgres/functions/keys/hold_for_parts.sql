-- Stores a hold for each of these runs, which wait for their next attempt, if it has a key and live parts. Returns their outcomes.
CREATE FUNCTION own.hold_for_parts(p_ords int[], p_seqs bigint[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY WITH holders AS MATERIALIZED (
    SELECT p_ords[k] AS ord, l.group_id, l.limit_key, l.id
    FROM generate_subscripts(p_seqs, 1) k, LATERAL (SELECT group_id, limit_key, id, is_handed_over FROM lts.live WHERE seq = p_seqs[k] OFFSET 0) l
    -- The condition on the key is leavesHold of key-store.ts.
    WHERE l.is_handed_over IS NULL AND NOT starts_with(l.limit_key, '~') AND own.has_runs(l.group_id, '%' || l.id)
  ), stored AS (
    INSERT INTO lts.key_hold (group_id, name, id) SELECT group_id, limit_key, id FROM holders ON CONFLICT DO NOTHING
  )
  SELECT o.* FROM holders h, own.outcome('set', h.ord, '{"holdsKey":true}') o;
END $$;
