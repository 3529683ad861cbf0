-- Step 2: makes due waiting rows ready, and gives keys their turns.
CREATE FUNCTION own.promote(p_ord int, p_part int, p_now bigint, p_limit int, p_release_at bigint, p_room int, p_slots jsonb, p_worker_ids int[])
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_seqs bigint[];
  v_notes text[];
BEGIN
  WITH due AS (
    SELECT ctid AS at, CASE WHEN is_asleep THEN own.is_suspended(group_id, task_id) ELSE false END AS parks
    FROM lts.live WHERE part = p_part AND state = ${WAITING} AND due_at <= p_now ORDER BY due_at, seq LIMIT p_limit
  ), moved AS (
    UPDATE lts.live l SET state = CASE WHEN d.parks THEN ${WAITING} ELSE ${READY} END, due_at = CASE WHEN d.parks THEN ${PARKED_UNTIL} ELSE l.due_at END
    FROM due d WHERE l.ctid = d.at RETURNING l.seq, l.group_id, l.limit_key, d.parks
  )
  SELECT array_agg(seq) FILTER (WHERE NOT parks), array_agg(own.key_note(p_part, group_id, limit_key)) FILTER (WHERE parks) INTO v_seqs, v_notes FROM moved;
  IF v_notes IS NOT NULL THEN
    PERFORM own.note_keys(v_notes);
  END IF;
  IF v_seqs IS NOT NULL THEN
    RETURN QUERY SELECT * FROM own.hold_keyed(array_fill(p_ord, ARRAY[cardinality(v_seqs)]), v_seqs);
  END IF;
  IF current_setting('lts.noted_keys', true) <> '' OR EXISTS (SELECT FROM lts.limit_key WHERE part = p_part AND wake_at <= p_now) THEN
    RETURN QUERY SELECT * FROM own.give_turns(p_ord, p_part, p_now, p_release_at, p_room, p_slots, p_worker_ids);
  END IF;
  -- A start may need another turn of its key.
  RETURN NEXT own.outcome('set', p_ord, (SELECT json_build_object('nextDueAt',
    CASE WHEN p_slots IS NOT NULL AND EXISTS (SELECT FROM own.noted_keys() WHERE part = p_part) THEN 0 ELSE due_at END) FROM own.next_due(p_part)));
END $$;
