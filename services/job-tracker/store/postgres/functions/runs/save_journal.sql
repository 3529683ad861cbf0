-- own.save with a JournalChange. `hasGap` says that the save on which it builds is missing.
CREATE FUNCTION own.save_journal(p_ord int, p_part int, p_group int, p_id uuid, p_fence bigint, p_sequence bigint, p_value text, p_change jsonb)
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_run record;
BEGIN
  SELECT seq, part, group_id, state, fence, coalesce(last_save, 0) AS last_save INTO v_run FROM lts.live WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id);
  IF NOT FOUND OR v_run.part <> p_part OR v_run.group_id IS DISTINCT FROM p_group OR v_run.state < ${EXECUTING} OR v_run.fence <> p_fence THEN
    RETURN;
  END IF;
  IF p_sequence > v_run.last_save THEN
    IF (p_change ->> 'buildsOn')::bigint > v_run.last_save THEN
      RETURN NEXT own.outcome('set', p_ord, '{"isCurrent":true,"hasGap":true}');
      RETURN;
    END IF;
    IF p_change -> 'chunks' <> '[]' THEN
      INSERT INTO lts.chunk SELECT p_id, c.* FROM jsonb_to_recordset(p_change -> 'chunks') c (number int, records text, results text)
      ON CONFLICT (id, number) DO UPDATE SET records = excluded.records, results = excluded.results;
    END IF;
    IF p_change -> 'received' <> '[]' THEN
      INSERT INTO lts.message (id, name, message_id) SELECT DISTINCT p_id, m.* FROM jsonb_to_recordset(p_change -> 'received') m (name text, message_id text)
      ON CONFLICT (id, name, message_id) DO UPDATE SET number = NULL, at = NULL, value = NULL;
    END IF;
    IF p_change ? 'policy' THEN
      UPDATE lts.instance SET policy = p_change ->> 'policy' WHERE id = p_id;
      UPDATE lts.live SET demand = p_change ->> 'demand' WHERE seq = v_run.seq;
    END IF;
    UPDATE lts.live SET last_save = p_sequence, checkpoint = coalesce(nullif(p_value, ''), checkpoint),
      lost_times = CASE WHEN starts_with(p_value, '{"lts.durable":') THEN 0 ELSE lost_times END
    WHERE seq = v_run.seq;
  END IF;
  RETURN NEXT own.outcome('set', p_ord, '{"isCurrent":true}');
END $$;
