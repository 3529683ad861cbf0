-- Appends log lines; those of unknown or erased runs, and of other groups, are dropped. Like all statements on the way of a job, this is a
-- function, so that a session plans it once, also behind a pooler. See own.commit for what that demands of a statement.
CREATE FUNCTION own.append_logs(
  p_ids uuid[], p_attempts int[], p_times bigint[], p_levels smallint[], p_texts text[], p_truncated boolean[], p_group text
) RETURNS void LANGUAGE plpgsql
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
DECLARE
  v_group CONSTANT int := (SELECT group_id FROM lts.node_group WHERE name = p_group);
BEGIN
  INSERT INTO lts.log (id, line, attempt, at, level, text, truncated)
  SELECT r.id, coalesce(l.line, 0) + n.line, p_attempts[n.ord], p_times[n.ord], p_levels[n.ord], n.text, p_truncated[n.ord]
  FROM (
      SELECT id, array_agg(ord ORDER BY ord) AS ords, array_agg(text ORDER BY ord) AS texts
      FROM unnest(p_ids, p_texts) WITH ORDINALITY AS u(id, text, ord) GROUP BY id) r
    JOIN LATERAL (SELECT group_id FROM lts.instance WHERE id = r.id AND NOT own.is_erased(policy) OFFSET 0) i ON i.group_id = v_group
    LEFT JOIN LATERAL (SELECT line FROM lts.log WHERE id = r.id ORDER BY line DESC LIMIT 1) l ON true
    CROSS JOIN LATERAL unnest(r.ords, r.texts) WITH ORDINALITY AS n(ord, text, line);
END $$;
