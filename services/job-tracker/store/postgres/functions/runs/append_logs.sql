-- Appends log lines; those of unknown or erased runs, and of other groups, are dropped. Like all statements on the way of a job, this is a
-- function, so that a session plans it once, also behind a pooler. See own.commit for what that demands of a statement.
CREATE FUNCTION own.append_logs(
  p_ids uuid[], p_attempts int[], p_times bigint[], p_levels smallint[], p_texts text[], p_truncated boolean[], p_tail_numbers bigint[],
  p_emitted int[], p_group text, p_drops jsonb
) RETURNS void LANGUAGE plpgsql
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
DECLARE
  v_group CONSTANT int := (SELECT group_id FROM lts.node_group WHERE name = p_group);
  v_drop record;
  v_line int;
BEGIN
  INSERT INTO lts.log (id, line, attempt, at, level, text, truncated, tail_number, emitted)
  SELECT r.id, coalesce(l.line, 0) + n.line, p_attempts[n.ord], p_times[n.ord], p_levels[n.ord], n.text, p_truncated[n.ord], p_tail_numbers[n.ord],
    p_emitted[n.ord]
  FROM (
      SELECT id, array_agg(ord ORDER BY ord) AS ords, array_agg(text ORDER BY ord) AS texts
      FROM unnest(p_ids, p_texts) WITH ORDINALITY AS u(id, text, ord) GROUP BY id) r
    JOIN LATERAL (SELECT group_id FROM lts.instance WHERE id = r.id AND NOT is_erased OFFSET 0) i ON i.group_id = v_group
    LEFT JOIN LATERAL (SELECT line FROM lts.log WHERE id = r.id ORDER BY line DESC LIMIT 1) l ON true
    CROSS JOIN LATERAL unnest(r.ords, r.texts) WITH ORDINALITY AS n(ord, text, line);
  -- The oldest lines of a tail give way to the mark of a gap; see LogRow in log-and-feedback-rows.ts.
  FOR v_drop IN SELECT * FROM jsonb_to_recordset(p_drops) AS d(id uuid, attempt int, through bigint, level smallint, text text) LOOP
    CONTINUE WHEN NOT EXISTS (SELECT FROM lts.instance WHERE id = v_drop.id AND group_id = v_group);
    SELECT line INTO v_line FROM lts.log WHERE id = v_drop.id AND attempt = v_drop.attempt AND tail_number <= v_drop.through
    ORDER BY tail_number DESC, line DESC LIMIT 1;
    DELETE FROM lts.log WHERE id = v_drop.id AND attempt = v_drop.attempt AND tail_number <= v_drop.through AND line <> v_line;
    UPDATE lts.log SET level = v_drop.level, truncated = true, text = v_drop.text, dropped = v_drop.through, tail_number = v_drop.through
    WHERE id = v_drop.id AND line = v_line;
  END LOOP;
END $$;
