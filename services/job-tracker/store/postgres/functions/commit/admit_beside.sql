-- Step 1 for an admit whose id or task is in use, or was a moment ago. p_row: its row in p_admits.
CREATE FUNCTION own.admit_beside(
  p_row int, p_seq bigint, p_admits bigint[], p_id uuid, p_task text, p_jobs bytea, p_group int, p_part int, p_worker int
) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_admit record;
  v_state smallint;
  v_due_at bigint;
  v_is_running boolean;
  v_replaces boolean;
  v_due_by bigint;
  v_earlier bigint;
  v_other_type text;
  v_mine record;
  v_old lts.live;
  v_schedule lts.schedule;
BEGIN
  SELECT * INTO v_admit FROM own.admit_row(p_admits, p_row);
  SELECT * INTO v_schedule FROM lts.schedule WHERE id = p_id;
  IF FOUND THEN
    DELETE FROM lts.instance WHERE id = p_id;
    RETURN NEXT own.outcome(own.outcome_kind('repeated'), v_admit.ord, ARRAY[CASE WHEN v_schedule.related_id IS NULL THEN ${ANSWER_SCHEDULE_ACCEPTED} ELSE ${ANSWER_SCHEDULE_REPLACED} END], v_schedule.related_id,
      job => CASE WHEN v_schedule.job <> substring(p_jobs FROM v_admit.job_offset FOR v_admit.job_length) THEN v_schedule.job END);
    RETURN;
  END IF;
  SELECT seq, answer, related_id, client_id, priority, CASE WHEN job <> substring(p_jobs FROM v_admit.job_offset FOR v_admit.job_length) THEN job END AS other, type,
    own.key_of(policy) AS limit_key, nullif(split_part(split_part(policy, '{"maxDebounceMs":', 2), '}', 1), '')::bigint AS max_debounce
  INTO STRICT v_mine FROM lts.instance WHERE id = p_id;
  IF v_mine.seq <> p_seq THEN
    RETURN NEXT own.outcome(own.outcome_kind('repeated'), v_admit.ord, ARRAY[v_mine.answer], v_mine.related_id, job => v_mine.other);
    RETURN;
  END IF;

  SELECT * INTO v_schedule FROM lts.schedule WHERE group_id = p_group AND task_id = p_task;
  SELECT * INTO v_old FROM lts.live WHERE group_id = p_group AND task_id = p_task AND state = ${BLOCKED};
  IF NOT FOUND THEN
    SELECT * INTO v_old FROM lts.live WHERE group_id = p_group AND task_id = p_task AND state > ${BLOCKED};
  END IF;
  IF v_admit.flags & ${SAME_TYPE_ONLY} <> 0 THEN
    v_other_type := nullif(coalesce(v_schedule.type, (SELECT type FROM lts.instance WHERE id = v_old.id)), v_mine.type);
  END IF;
  v_is_running := v_old.state >= ${EXECUTING} OR v_old.is_handed_over IS TRUE;
  v_replaces := v_admit.flags & (${REPLACES} | ${IGNORES}) = ${REPLACES} AND NOT (v_admit.flags & ${FROM_FAILSTORE} <> 0 AND p_id < v_old.id);
  IF NOT v_replaces AND v_old.attempts = 0 THEN
    -- An instance that has passed its start_within will never do the work of a duplicate.
    v_replaces := EXISTS (SELECT FROM lts.instance WHERE id = v_old.id
      AND due_at + nullif(split_part(split_part(policy, '{"startWithinMs":', 2), '}', 1), '')::numeric < v_admit.created_at);
  END IF;
  IF v_mine.max_debounce IS NOT NULL AND v_old.attempts = 0 THEN
    v_due_by := coalesce(v_old.due_by, (SELECT created_at FROM lts.instance WHERE id = v_old.id) + v_mine.max_debounce);
    v_earlier := CASE WHEN v_due_by < v_admit.due_at THEN v_due_by END;
    v_admit.due_at := coalesce(v_earlier, v_admit.due_at);
  END IF;
  v_state := CASE WHEN v_admit.due_at > v_admit.created_at OR v_mine.limit_key IS NOT NULL THEN ${WAITING} WHEN v_admit.fence >= 0 THEN ${EXECUTING} ELSE ${READY} END;
  v_due_at := CASE WHEN v_admit.due_at <= v_admit.created_at AND v_mine.limit_key IS NOT NULL THEN own.held_by_key() ELSE v_admit.due_at END;
  IF v_schedule.sched IS NULL AND (v_old.seq IS NULL OR (v_is_running AND v_admit.flags & ${IGNORES} = 0)) THEN
    -- The task is free, or its current instance runs and nothing waits behind it yet.
    IF v_old.seq IS NOT NULL THEN
      v_state := ${BLOCKED};
      v_due_at := v_admit.due_at;
    END IF;
    RETURN NEXT own.outcome(own.outcome_kind('admittedBeside'), v_admit.ord, ARRAY[p_seq, own.placement(v_state, v_due_at)]);
  ELSIF v_other_type IS NOT NULL THEN
    DELETE FROM lts.instance WHERE id = p_id;
    RETURN NEXT own.outcome(own.outcome_kind('duplicate'), v_admit.ord, NULL, coalesce(v_schedule.id, v_old.id), name => v_other_type);
    RETURN;
  ELSIF v_schedule.sched IS NOT NULL OR NOT v_replaces THEN
    -- Only an id that the client made can be sent again. It is stored in an ended row that is not an instance.
    IF v_admit.flags & ${CLIENT_MADE_ID} = 0 THEN
      DELETE FROM lts.instance WHERE id = p_id;
    ELSE
      UPDATE lts.instance SET answer = ${ANSWER_DUPLICATE}, related_id = coalesce(v_schedule.id, v_old.id) WHERE id = p_id;
      INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) VALUES (p_seq, v_admit.created_at, p_id, ${IGNORED}, 0, 0, 0, '');
    END IF;
    RETURN NEXT own.outcome(own.outcome_kind('duplicate'), v_admit.ord, NULL, coalesce(v_schedule.id, v_old.id));
    RETURN;
  ELSE
    UPDATE lts.instance SET answer = ${ANSWER_REPLACED}, related_id = v_old.id, due_at = v_admit.due_at WHERE id = p_id;
    DELETE FROM lts.live WHERE seq = v_old.seq;
    INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message, unseen, signals, checkpoint)
    VALUES (v_old.seq, v_admit.created_at, v_old.id, ${REPLACED}, v_old.attempts, v_old.retry_times, v_old.lost_times, 'replaced by ' || p_id,
      v_old.unseen, v_old.signals, v_old.checkpoint);
    IF v_old.state = ${BLOCKED} THEN
      v_state := ${BLOCKED};
      v_due_at := v_admit.due_at;
    ELSIF v_old.limit_key IS NOT NULL THEN
      PERFORM own.note_keys(ARRAY[own.key_note(p_part, p_group, v_old.limit_key)]);
    END IF;
    RETURN NEXT own.outcome(own.outcome_kind('replaced'), v_admit.ord, array_remove(ARRAY[p_seq, own.placement(v_state, v_due_at), v_old.seq, own.placement(v_old.state, v_old.due_at), v_earlier], NULL), v_old.id);
  END IF;
  INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, task_id, job_type, limit_key, due_by)
  VALUES (p_seq, v_due_at, p_id, p_part, p_group, v_mine.priority, v_mine.client_id, v_state, CASE WHEN v_state = ${EXECUTING} THEN 1 ELSE 0 END, 0, 0,
    CASE WHEN v_state = ${EXECUTING} THEN p_worker END, CASE WHEN v_state = ${EXECUTING} THEN v_admit.fence END, CASE WHEN v_state = ${EXECUTING} THEN v_admit.created_at END, p_task, v_mine.type, v_mine.limit_key, v_due_by);
  IF v_due_at = own.held_by_key() THEN
    PERFORM own.note_keys(ARRAY[own.key_note(p_part, p_group, v_mine.limit_key)]);
  END IF;
END $$;
