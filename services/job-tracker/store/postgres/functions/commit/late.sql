-- Stores the first result that arrives after the end of its attempt, unless it equals that end.
CREATE FUNCTION own.late(p_ord int, p_part int, p_group int, p_id uuid, p_attempt int, p_outcome smallint, p_message text)
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_seq bigint;
BEGIN
  SELECT i.seq, CASE WHEN i.is_erased THEN '' ELSE p_message END INTO v_seq, p_message
  FROM lts.instance i, lts.node_group g WHERE i.id = p_id AND i.group_id + 0 = p_group AND g.group_id = p_group AND g.part = p_part;
  IF NOT FOUND THEN
    RETURN;
  END IF;
  UPDATE lts.attempt SET late_outcome = p_outcome, late_message = p_message
  WHERE id = p_id AND attempt = p_attempt AND late_outcome IS NULL AND outcome <> p_outcome;
  UPDATE lts.ended SET late_outcome = p_outcome, late_message = p_message
  WHERE id = p_id AND attempts = p_attempt AND late_outcome IS NULL AND outcome <> p_outcome;
  IF EXISTS (SELECT 1 FROM lts.attempt WHERE id = p_id AND attempt = p_attempt)
    OR EXISTS (SELECT 1 FROM lts.ended WHERE id = p_id AND attempts = p_attempt AND outcome IS NOT NULL)
    OR EXISTS (SELECT 1 FROM lts.live l WHERE l.seq = v_seq AND l.attempts = p_attempt AND l.state + 0 >= ${EXECUTING}) THEN
    RETURN NEXT own.outcome('set', p_ord, '{"known":true}');
  END IF;
END $$;
