-- Returns the owed results of a JobClient group that are due, oldest first. It reads by the index (client_id, part, …) of the
-- queue: a page from each partition, then the oldest rows of all pages.
CREATE FUNCTION own.due_feedback(p_client text, p_parts int[], p_after bigint, p_now bigint, p_limit int) RETURNS TABLE (
  seq bigint, id uuid, "taskId" text, "scheduledAt" bigint, "nodeGroup" text, "submitNodeGroup" text, state smallint, outcome smallint, message text,
  attempt int, "endedAt" bigint, deliveries int, dead boolean, "nextAt" bigint, "lastError" text, type text
) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
#variable_conflict use_column
DECLARE
  v_client CONSTANT int := (SELECT client_id FROM lts.client_group WHERE name = p_client);
BEGIN
  RETURN QUERY SELECT f.owed, f.id, i.task_id, i.due_at, g.name, p_client, e.state, e.outcome, coalesce(e.result, e.message), e.attempts, e.ended_at, f.deliveries, f.dead, f.next_at, f.last_error, i.type
    FROM (
        SELECT q.* FROM unnest(p_parts) p (part) CROSS JOIN LATERAL (
          SELECT * FROM lts.feedback WHERE client_id = v_client AND feedback.part = p.part AND dead = false AND owed > p_after AND next_at <= p_now
          ORDER BY owed LIMIT p_limit) q
        ORDER BY q.owed LIMIT p_limit) f
      CROSS JOIN LATERAL (SELECT group_id, task_id, type, due_at FROM lts.instance WHERE id = f.id OFFSET 0) i
      CROSS JOIN LATERAL (SELECT * FROM lts.ended WHERE id = f.id OFFSET 0) e
      CROSS JOIN LATERAL (SELECT name FROM lts.node_group WHERE group_id = i.group_id OFFSET 0) g
    ORDER BY f.owed;
END $$;
