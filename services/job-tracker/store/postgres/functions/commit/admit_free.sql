-- Step 1 when no admit finds its task or its id in use, as nearly always. Then rows are inserted without a lookup first, which would cost
-- most of the time. Returns the arrivals, or NULL when there was a clash and nothing is stored.
CREATE FUNCTION own.admit_free(
  p_admit int, p_seqs bigint[], p_group_ids int[], p_group_parts int[], p_client_ids int[], p_worker_ids int[], p_texts text[],
  p_admits bigint[], p_ids uuid[], p_tasks text[], p_jobs bytea
) RETURNS bigint[] LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
  SELECT p_seqs[k], a.created_at, a.due_at, p_ids[p_admit + k], p_group_ids[a.group_index], a.priority, p_client_ids[a.client_index], ${ANSWER_ACCEPTED},
    p_tasks[p_admit + k], p_texts[a.type_index], p_texts[a.policy_index], substring(p_jobs FROM a.job_offset FOR a.job_length)
  FROM generate_subscripts(p_seqs, 1) k, own.admit_row(p_admits, p_admit + k) a;
  INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, task_id, job_type, limit_key)
  SELECT p_seqs[k], CASE WHEN waits OR limit_key IS NULL THEN a.due_at ELSE own.held_by_key() END, p_ids[p_admit + k], p_group_parts[a.group_index], p_group_ids[a.group_index], a.priority,
    p_client_ids[a.client_index], CASE WHEN waits OR limit_key IS NOT NULL THEN ${WAITING} WHEN starts THEN ${EXECUTING} ELSE ${READY} END, CASE WHEN starts THEN 1 ELSE 0 END, 0, 0,
    CASE WHEN starts THEN p_worker_ids[a.worker_index] END, CASE WHEN starts THEN a.fence END, CASE WHEN starts THEN a.created_at END,
    p_tasks[p_admit + k], p_texts[a.type_index], limit_key
  FROM (
    SELECT k, r.*, r.due_at > r.created_at AS waits, r.due_at <= r.created_at AND r.fence >= 0 AS starts, own.key_of(p_texts[r.policy_index]) AS limit_key
    FROM generate_subscripts(p_seqs, 1) k, own.admit_row(p_admits, p_admit + k) r
    OFFSET 0
  ) a;
  RETURN p_seqs;
EXCEPTION WHEN unique_violation THEN
  RETURN NULL;
END $$;
