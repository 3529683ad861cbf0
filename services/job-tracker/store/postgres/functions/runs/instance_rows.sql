-- Returns a row for each id, with the columns of reads/instance-reads.ts, and the job if the run has ended. With p_is_whole, each has
-- its job and its state. It is a function for its cached plan: planning it over all partitions takes longer than running it.
CREATE FUNCTION own.instance_rows(p_ids uuid[], p_is_whole boolean) RETURNS TABLE (
  place bigint, seq bigint, id uuid, "nodeGroup" text, "taskId" text, type text, policy text, priority int, "createdAt" bigint, "dueAt" bigint,
  "scheduledAt" bigint, "endedAt" bigint, state int, attempts int, "retryTimes" int, "lostTimes" int, worker text, "assignedAt" bigint,
  "lastWorker" text, message text, job bytea, "isAsleep" boolean, signals text, checkpoint text, unseen text, "signalTimes" text, "endCause" smallint,
  "inBackoff" boolean, dismissal text, "skipsHandlers" boolean
) LANGUAGE plpgsql STABLE
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
#variable_conflict use_column
BEGIN
  RETURN QUERY SELECT v.place, r.* FROM unnest(p_ids) WITH ORDINALITY v (id, place) LEFT JOIN LATERAL (
    SELECT i.seq, i.id, (SELECT name FROM lts.node_group WHERE group_id = i.group_id), i.task_id, i.type, i.policy, i.priority, i.created_at,
      coalesce(l.due_at, i.due_at), i.due_at, coalesce(e.ended_at, 0), coalesce(e.state, l.state, 0), coalesce(e.attempts, l.attempts, 0),
      coalesce(e.retry_times, l.retry_times, 0), coalesce(e.lost_times, l.lost_times, 0), k.node_id, coalesce(e.assigned_at, l.assigned_at),
      coalesce(k.node_id, (SELECT node_id FROM lts.worker WHERE worker_id = e.worker_id AND e.outcome IS NOT NULL)),
      coalesce(e.result, e.message, (SELECT a.message FROM lts.attempt a WHERE a.id = i.id ORDER BY a.attempt DESC LIMIT 1)),
      CASE WHEN p_is_whole OR e.id IS NOT NULL THEN i.job END, s.*,
      CASE WHEN l.attempts > 0 THEN (SELECT a.end_cause FROM lts.attempt a WHERE a.id = i.id ORDER BY a.attempt DESC LIMIT 1) ELSE e.end_cause END,
      l.in_backoff AND l.state = ${WAITING} AND l.due_at < own.end_of_time(), e.dismissal, i.skips_handlers
    FROM lts.instance i
      LEFT JOIN LATERAL (SELECT * FROM lts.ended WHERE id = i.id OFFSET 0) e ON true
      LEFT JOIN LATERAL (SELECT * FROM lts.live WHERE seq = i.seq OFFSET 0) l ON true
      LEFT JOIN LATERAL (SELECT node_id FROM lts.worker WHERE worker_id = l.worker_id AND l.state >= ${EXECUTING} OFFSET 0) k ON true
      LEFT JOIN LATERAL (SELECT l.is_asleep, coalesce(l.signals, e.signals)::text, coalesce(l.checkpoint, e.checkpoint),
        coalesce(l.unseen, e.unseen)::text, l.signal_times::text WHERE p_is_whole OFFSET 0) s ON true
    WHERE i.answer < ${ANSWER_DUPLICATE} AND i.id = v.id OFFSET 0) r ON true;
END $$;
