-- Stores an id that is not an instance, so that its first answer can be repeated: 2 duplicate, 3 accepted, 4 replaced.
CREATE FUNCTION own.keep_id(p_at bigint, p_id uuid, p_group int, p_answer int, p_related uuid, p_task text, p_type text, p_priority int, p_job bytea)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_seq CONSTANT bigint := nextval('lts.seq');
BEGIN
  INSERT INTO lts.instance (seq, created_at, due_at, id, group_id, priority, answer, related_id, task_id, type, job)
  VALUES (v_seq, p_at, p_at, p_id, p_group, p_priority, p_answer, p_related, p_task, p_type, p_job) ON CONFLICT (id) DO NOTHING;
  IF FOUND THEN
    INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) VALUES (v_seq, p_at, p_id, ${IGNORED}, 0, 0, 0, '');
  END IF;
END $$;
