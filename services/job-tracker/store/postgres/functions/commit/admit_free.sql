-- Step 1 when no admit finds its task or its id in use, as nearly always. Then rows are inserted without a look-up
-- first, which would cost most of the time. Returns the arrivals, or NULL when there was a clash and nothing is stored.
CREATE OR REPLACE FUNCTION lts.admit_free(
  p_admit int, p_seqs bigint[], p_group_ids int[], p_group_parts int[], p_client_ids int[], p_worker_ids int[], p_texts text[],
  p_admits bigint[], p_ids uuid[], p_tasks text[], p_jobs bytea
) RETURNS bigint[] LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
  SELECT p_seqs[k], p_admits[o + 8], p_admits[o + 7], p_ids[p_admit + k], p_group_ids[p_admits[o + 2]], p_admits[o + 6], p_client_ids[p_admits[o + 3]], 0,
    p_tasks[p_admit + k], p_texts[p_admits[o + 4]], p_texts[p_admits[o + 5]], substring(p_jobs FROM p_admits[o + 10]::int FOR p_admits[o + 11]::int)
  FROM (SELECT k, (p_admit + k - 1) * 13 AS o FROM generate_subscripts(p_seqs, 1) k) a;
  INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, task_id, job_type)
  SELECT p_seqs[k], p_admits[o + 7], p_ids[p_admit + k], p_group_parts[p_admits[o + 2]], p_group_ids[p_admits[o + 2]], p_admits[o + 6],
    p_client_ids[p_admits[o + 3]], CASE WHEN waits THEN 1 WHEN starts THEN 3 ELSE 2 END, CASE WHEN starts THEN 1 ELSE 0 END, 0, 0,
    CASE WHEN starts THEN p_worker_ids[p_admits[o + 13]] END, CASE WHEN starts THEN p_admits[o + 12] END, CASE WHEN starts THEN p_admits[o + 8] END,
    p_tasks[p_admit + k], p_texts[p_admits[o + 4]]
  FROM (
    SELECT k, o, p_admits[o + 7] > p_admits[o + 8] AS waits, p_admits[o + 7] <= p_admits[o + 8] AND p_admits[o + 12] >= 0 AS starts
    FROM (SELECT k, (p_admit + k - 1) * 13 AS o FROM generate_subscripts(p_seqs, 1) k) a
    OFFSET 0
  ) b;
  RETURN p_seqs;
EXCEPTION WHEN unique_violation THEN
  RETURN NULL;
END $$;
