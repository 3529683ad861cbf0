-- Step 1 for the admits whose id and task are free. Returns their arrivals in order. An admit whose id is free but whose task is
-- not gets only its row in lts.instance, with which own.admit_beside continues.
CREATE FUNCTION own.admit_free(p_admits own.admit[], p_jobs bytea, p_seqs bigint[], p_group_ids int[], p_client_ids int[], p_worker_ids int[], p_refused boolean[], p_careful boolean)
RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
  v_meets_schedule CONSTANT boolean := own.meets_schedule(p_admits, p_group_ids);
  v_new bigint[];
  v_placed bigint[];
BEGIN
  IF NOT p_careful AND NOT v_meets_schedule THEN
    -- Nearly always all are free. ON CONFLICT looks each row up first, which would cost most of the time.
    BEGIN
      INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
      SELECT seq, created_at, due_at, id, group_id, priority, client_id, ${ANSWER_ACCEPTED}, task_id, type, policy, job
      FROM own.arrivals(p_admits, p_jobs, p_seqs, p_group_ids, p_client_ids, p_worker_ids, p_refused);
      INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, is_ahead, task_id, job_type, limit_key, demand, start_within)
      SELECT seq, live_due_at, id, part, group_id, priority, client_id, state, attempts, 0, 0, worker_id, fence, assigned_at, is_ahead, task_id, type, limit_key, demand, start_within
      FROM own.arrivals(p_admits, p_jobs, p_seqs, p_group_ids, p_client_ids, p_worker_ids, p_refused);
      RETURN p_seqs;
    EXCEPTION WHEN unique_violation THEN
      -- Both inserts are undone.
    END;
  END IF;

  WITH inserted AS (
    INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, client_id, answer, task_id, type, policy, job)
    SELECT seq, created_at, due_at, id, group_id, priority, client_id, ${ANSWER_ACCEPTED}, task_id, type, policy, job
    FROM own.arrivals(p_admits, p_jobs, p_seqs, p_group_ids, p_client_ids, p_worker_ids, p_refused)
    ON CONFLICT (id) DO NOTHING RETURNING seq
  )
  SELECT array_agg(seq) INTO v_new FROM inserted;
  WITH inserted AS (
    INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, is_ahead, task_id, job_type, limit_key, demand, start_within)
    SELECT seq, live_due_at, id, part, group_id, priority, client_id, state, attempts, 0, 0, worker_id, fence, assigned_at, is_ahead, task_id, type, limit_key, demand, start_within
    FROM own.arrivals(p_admits, p_jobs, p_seqs, p_group_ids, p_client_ids, p_worker_ids, p_refused) a
    WHERE (cardinality(v_new) = cardinality(p_seqs) OR a.seq = ANY (v_new))
      AND (NOT v_meets_schedule OR (
        (SELECT 1 FROM lts.schedule s WHERE s.group_id = a.group_id AND s.task_id = a.task_id LIMIT 1) IS NULL
        AND (SELECT 1 FROM lts.schedule s WHERE s.id = a.id LIMIT 1) IS NULL))
    ON CONFLICT DO NOTHING RETURNING seq
  )
  SELECT coalesce(array_agg(seq ORDER BY seq), '{}') INTO v_placed FROM inserted;
  RETURN v_placed;
END $$;
