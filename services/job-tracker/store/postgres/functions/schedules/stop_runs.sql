-- Stops the live runs of a task: waiting ones end, running ones are not retried or are asked to stop. When there are
-- more than p_most, some of the waiting ones are left for later.
CREATE FUNCTION own.stop_runs(p_ord int, p_part int, p_group int, p_task text, p_by int, p_at bigint, p_most int) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_many CONSTANT boolean := coalesce(p_most > 0 AND own.has_more_runs(p_group, p_task, p_most), false);
  v_run lts.live;
BEGIN
  FOR v_run IN SELECT * FROM (
      SELECT * FROM own.runs_of(p_group, p_task) WHERE NOT v_many UNION ALL SELECT * FROM own.running_of(p_part, p_group, p_task) WHERE v_many) r
    WHERE NOT own.is_spared(p_task, r.task_id, p_by, r.is_asleep OR r.is_handed_over) ORDER BY r.seq
  LOOP
    IF v_run.state < ${EXECUTING} THEN
      RETURN NEXT own.end_run(v_run, p_ord, p_by, p_at);
    ELSE
      UPDATE lts.live SET state = CASE WHEN p_by = ${BY_CANCEL} THEN ${CANCELLING} ELSE state END, is_last = CASE WHEN p_by < ${BY_CANCEL} THEN true ELSE is_last END WHERE seq = v_run.seq;
      RETURN NEXT own.outcome('cancelling', p_ord, json_build_object('id', v_run.id, 'seq', v_run.seq, 'attempt', v_run.attempts));
    END IF;
  END LOOP;
  IF v_many THEN
    INSERT INTO lts.left_runs (part, group_id, change, last_seq, task_id, next_key) VALUES (p_part, p_group, p_by, nextval('lts.seq'), p_task, '')
    ON CONFLICT (part, group_id, task_id, change) DO UPDATE SET last_seq = excluded.last_seq, next_key = '';
    RETURN QUERY SELECT * FROM own.end_left(p_ord, p_part, p_group, p_task, p_by, p_at, p_most);
  END IF;
END $$;
