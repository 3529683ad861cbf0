-- Returns the columns that admits get in lts.instance and lts.live if their tasks are free. `p_refused` is from
-- own.judge_starts. Inlined.
CREATE FUNCTION own.arrivals(p_admits own.admit[], p_jobs bytea, p_seqs bigint[], p_group_ids int[], p_client_ids int[], p_worker_ids int[], p_refused boolean[]) RETURNS TABLE (
  seq bigint, id uuid, part int, group_id int, client_id int, task_id text, type text, policy text, limit_key text, demand text, start_within bigint,
  priority int, created_at bigint, due_at bigint, job bytea, live_due_at bigint, state int, attempts int, worker_id int, fence bigint, assigned_at bigint, is_ahead boolean
) LANGUAGE sql IMMUTABLE AS $$
  SELECT p_seqs[a.ordinality], a.id, a.part, p_group_ids[a.group_index], p_client_ids[a.client_index], a.task_id, a.type, a.policy, a.limit_key, a.demand, a.start_within,
    a.priority, a.created_at, a.due_at, substring(p_jobs FROM a.job_offset FOR a.job_length),
    CASE WHEN is_due AND NOT starts AND a.limit_key IS NOT NULL THEN own.held_by_key() ELSE a.due_at END,
    CASE WHEN starts THEN ${EXECUTING} WHEN NOT is_due OR a.limit_key IS NOT NULL THEN ${WAITING} ELSE ${READY} END,
    CASE WHEN starts THEN 1 ELSE 0 END,
    CASE WHEN starts THEN p_worker_ids[a.worker_index] END,
    CASE WHEN starts THEN a.fence END,
    CASE WHEN starts THEN a.created_at END,
    CASE WHEN starts THEN a.is_ahead END
  FROM unnest(p_admits) WITH ORDINALITY a,
    LATERAL (SELECT a.due_at <= a.created_at AS is_due, a.due_at <= a.created_at AND a.fence IS NOT NULL AND p_refused[a.ordinality] IS NOT TRUE AS starts) facts
$$;
