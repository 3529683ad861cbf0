-- Returns the holds of a key. `at` is the row of the run in lts.live, or NULL if the run has ended. is_due: the run is held or ready.
-- This is PL/pgSQL, so that a statement which calls it opens the partitions of lts.instance only if it gets here.
CREATE FUNCTION own.key_holds(p_group int, p_key text) RETURNS TABLE (id uuid, at tid, is_due boolean) LANGUAGE plpgsql STABLE AS $$
BEGIN
  RETURN QUERY SELECT h.id, r.at, coalesce(r.is_due, false) FROM lts.key_hold h LEFT JOIN LATERAL (
    SELECT l.ctid AS at, l.due_at = own.held_by_key() OR (l.state = ${READY} AND l.is_handed_over IS NULL) AS is_due
    FROM lts.live l WHERE l.seq = (SELECT i.seq FROM lts.instance i WHERE i.id = h.id) OFFSET 0) r ON true
  WHERE h.group_id = p_group AND h.name = p_key;
END $$;
