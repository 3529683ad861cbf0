-- Returns the outcomes of rows that have just become ready. Those with a key are held by it instead, unless they are handed over.
CREATE FUNCTION own.hold_keyed(p_ords int[], p_seqs bigint[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords int[];
  v_seqs bigint[];
  v_notes text[];
BEGIN
  SELECT array_agg(p_ords[k]) FILTER (WHERE l.limit_key IS NULL), array_agg(p_seqs[k]) FILTER (WHERE l.limit_key IS NULL),
    array_agg(own.key_note(l.part, l.group_id, l.limit_key)) FILTER (WHERE l.limit_key IS NOT NULL)
  INTO v_ords, v_seqs, v_notes
  FROM generate_subscripts(p_seqs, 1) k, LATERAL (SELECT part, group_id, CASE WHEN is_handed_over IS NULL THEN limit_key END AS limit_key FROM lts.live WHERE seq = p_seqs[k] OFFSET 0) l;
  IF v_seqs IS NOT NULL THEN
    RETURN QUERY SELECT * FROM own.ready_rows(v_ords, v_seqs);
  END IF;
  IF v_notes IS NULL THEN
    RETURN;
  END IF;
  PERFORM own.note_keys(v_notes);
  RETURN QUERY WITH held AS (
    UPDATE lts.live l SET state = ${WAITING}, due_at = own.held_by_key()
    FROM generate_subscripts(p_seqs, 1) k, LATERAL (SELECT ctid AS at, CASE WHEN is_handed_over IS NULL THEN limit_key END AS limit_key FROM lts.live WHERE seq = p_seqs[k] OFFSET 0) f
    WHERE l.ctid = f.at AND f.limit_key IS NOT NULL
    RETURNING p_ords[k] AS ord, l.seq, l.id, l.group_id
  )
  SELECT o.* FROM held h, LATERAL (SELECT name FROM lts.node_group WHERE group_id = h.group_id OFFSET 0) g,
    own.outcome('heldByKey', h.ord, json_build_object('nodeGroup', g.name, 'id', h.id, 'seq', h.seq, 'wasReady', false)) o;
END $$;
