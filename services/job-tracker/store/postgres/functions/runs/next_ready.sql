-- Returns the ready rows of a group after a key, in their order, with the jobs of at most p_job_bytes.
CREATE FUNCTION own.next_ready(p_group text, p_priority int, p_due_at bigint, p_seq bigint, p_limit int, p_job_bytes int) RETURNS TABLE (
  seq bigint, id uuid, "taskId" text, type text, priority int, "dueAt" bigint, "scheduledAt" bigint, attempts int, "retryTimes" int, "lostTimes" int, policy text, job bytea
) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 SET enable_bitmapscan = off SET enable_sort = off AS $$
#variable_conflict use_column
DECLARE
  v_group CONSTANT int := (SELECT group_id FROM lts.node_group WHERE name = p_group);
BEGIN
  RETURN QUERY SELECT l.seq, l.id, l.task_id, i.type, l.priority, l.due_at, i.due_at, l.attempts, l.retry_times, l.lost_times, i.policy,
      CASE WHEN octet_length(i.job) <= p_job_bytes THEN i.job END
    FROM (
        SELECT * FROM lts.live WHERE group_id = v_group AND state = ${READY} AND (priority, due_at, seq) > (p_priority, p_due_at, p_seq)
        ORDER BY priority, due_at, seq LIMIT p_limit) l
      CROSS JOIN LATERAL (SELECT type, policy, job, due_at FROM lts.instance WHERE id = l.id OFFSET 0) i
    ORDER BY l.priority, l.due_at, l.seq;
END $$;
