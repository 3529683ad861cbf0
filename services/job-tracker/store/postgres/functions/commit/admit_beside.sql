-- Step 1 for an admit whose id or task is in use, or was a moment ago.
CREATE FUNCTION own.admit_beside(a own.admit, p_jobs bytea, p_seq bigint, p_group_ids int[], p_worker_ids int[], p_is_refused boolean)
RETURNS own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_group CONSTANT int := p_group_ids[a.group_index];
  v_outcome own.outcome := own.repeated(a.ord, a.id, substring(p_jobs FROM a.job_offset FOR a.job_length), p_seq);
  -- A key has judged only the admits that were due as they came.
  v_may_start CONSTANT boolean := a.fence IS NOT NULL AND p_is_refused IS NOT TRUE AND (a.limit_key IS NULL OR a.due_at <= a.created_at);
  v_client int;
  v_schedule lts.schedule;
  -- The last blocked instance of the task, or else its current one.
  v_old lts.live;
  v_is_running boolean;
  v_replaces boolean;
  v_other_type text;
  v_due_by bigint;
  v_earlier_due_at bigint;
  v_state smallint;
  v_due_at bigint;
BEGIN
  IF v_outcome.kind IS NOT NULL THEN
    DELETE FROM lts.instance WHERE id = a.id AND seq + 0 = p_seq;
    RETURN v_outcome;
  END IF;
  -- STRICT fails the commit if the row that had this id was deleted in between, so that this admit has none.
  SELECT client_id INTO STRICT v_client FROM lts.instance WHERE id = a.id;

  SELECT * INTO v_schedule FROM lts.schedule WHERE group_id = v_group AND task_id = a.task_id;
  SELECT * INTO v_old FROM lts.live WHERE group_id = v_group AND task_id = a.task_id AND state = ${BLOCKED} ORDER BY seq + 0 DESC LIMIT 1;
  IF NOT FOUND THEN
    SELECT * INTO v_old FROM lts.live WHERE group_id = v_group AND task_id = a.task_id AND state > ${BLOCKED};
  END IF;
  IF a.is_same_type_only THEN
    v_other_type := nullif(coalesce(v_schedule.type, (SELECT type FROM lts.instance WHERE id = v_old.id)), a.type);
  END IF;
  v_is_running := v_old.state >= ${EXECUTING} OR v_old.is_handed_over IS TRUE;
  v_replaces := a.replaces AND NOT a.ignores AND NOT (a.is_from_failstore AND a.id < v_old.id);
  IF NOT v_replaces AND v_old.attempts = 0 THEN
    -- An instance that has passed its start_within will never do the work of a duplicate.
    v_replaces := EXISTS (SELECT FROM lts.instance WHERE id = v_old.id AND due_at + v_old.start_within < a.created_at);
  END IF;
  IF a.max_debounce IS NOT NULL AND v_old.attempts = 0 THEN
    v_due_by := coalesce(v_old.due_by, (SELECT created_at FROM lts.instance WHERE id = v_old.id) + a.max_debounce);
    v_earlier_due_at := CASE WHEN v_due_by < a.due_at THEN v_due_by END;
    a.due_at := coalesce(v_earlier_due_at, a.due_at);
  END IF;
  v_state := CASE WHEN a.due_at > a.created_at THEN ${WAITING} WHEN v_may_start THEN ${EXECUTING} WHEN a.limit_key IS NOT NULL THEN ${WAITING} ELSE ${READY} END;
  v_due_at := CASE WHEN a.due_at <= a.created_at AND v_state = ${WAITING} THEN own.held_by_key() ELSE a.due_at END;

  IF v_schedule.sched IS NULL AND (v_old.seq IS NULL OR a.waits_in_line OR (v_is_running AND NOT a.ignores)) THEN
    -- The task is free, the admit waits in line, or the current instance runs and nothing waits behind it yet.
    IF v_old.seq IS NOT NULL THEN
      v_state := ${BLOCKED};
      v_due_at := a.due_at;
    END IF;
    v_outcome := own.outcome('admittedBeside', a.ord, json_build_object('result', 'accepted', 'seq', p_seq, 'placement', own.placement(v_state, v_due_at)));
  ELSIF v_other_type IS NOT NULL THEN
    DELETE FROM lts.instance WHERE id = a.id;
    RETURN own.outcome('otherType', a.ord, id => coalesce(v_schedule.id, v_old.id), type => v_other_type);
  ELSIF v_schedule.sched IS NOT NULL OR NOT v_replaces THEN
    -- Only an id that the client made can be sent again. It is stored in an ended row that is not an instance.
    IF a.is_client_id THEN
      UPDATE lts.instance SET answer = ${ANSWER_DUPLICATE}, related_id = coalesce(v_schedule.id, v_old.id) WHERE id = a.id;
      INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message) VALUES (p_seq, a.created_at, a.id, ${IGNORED}, 0, 0, 0, '');
    ELSE
      DELETE FROM lts.instance WHERE id = a.id;
    END IF;
    RETURN own.outcome('duplicate', a.ord, id => coalesce(v_schedule.id, v_old.id));
  ELSE
    UPDATE lts.instance SET answer = ${ANSWER_REPLACED}, related_id = v_old.id, due_at = a.due_at WHERE id = a.id;
    DELETE FROM lts.live WHERE seq = v_old.seq;
    INSERT INTO lts.ended (seq, ended_at, id, state, attempts, retry_times, lost_times, message, unseen, signals, checkpoint)
    VALUES (v_old.seq, a.created_at, v_old.id, ${REPLACED}, v_old.attempts, v_old.retry_times, v_old.lost_times, 'replaced by ' || a.id,
      v_old.unseen, v_old.signals, v_old.checkpoint);
    IF v_old.state = ${BLOCKED} THEN
      v_state := ${BLOCKED};
      v_due_at := a.due_at;
    ELSIF v_old.limit_key IS NOT NULL THEN
      PERFORM own.note_keys(ARRAY[own.key_note(a.part, v_group, v_old.limit_key)]);
    END IF;
    v_outcome := own.outcome('admittedBeside', a.ord, json_build_object(
      'result', 'replaced', 'seq', p_seq, 'placement', own.placement(v_state, v_due_at), 'dueAt', v_earlier_due_at,
      'existingId', v_old.id, 'existingSeq', v_old.seq, 'existingPlacement', own.placement(v_old.state, v_old.due_at)));
  END IF;

  INSERT INTO lts.live (seq, due_at, id, part, group_id, priority, client_id, state, attempts, retry_times, lost_times, worker_id, fence, assigned_at, is_ahead, task_id, job_type, limit_key, demand, start_within, due_by)
  VALUES (p_seq, v_due_at, a.id, a.part, v_group, a.priority, v_client, v_state, CASE WHEN v_state = ${EXECUTING} THEN 1 ELSE 0 END, 0, 0,
    CASE WHEN v_state = ${EXECUTING} THEN p_worker_ids[a.worker_index] END, CASE WHEN v_state = ${EXECUTING} THEN a.fence END, CASE WHEN v_state = ${EXECUTING} THEN a.created_at END,
    CASE WHEN v_state = ${EXECUTING} THEN a.is_ahead END, a.task_id, a.type, a.limit_key, a.demand, a.start_within, v_due_by);
  IF v_due_at = own.held_by_key() THEN
    PERFORM own.note_keys(ARRAY[own.key_note(a.part, v_group, a.limit_key)]);
  END IF;
  RETURN v_outcome;
END $$;
