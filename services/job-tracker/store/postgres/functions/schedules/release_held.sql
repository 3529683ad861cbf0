-- Makes a held run ready.
CREATE FUNCTION own.release_held(p_ord int, p_part int, p_seq bigint) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
BEGIN
  UPDATE lts.live SET state = ${READY}, due_at = (SELECT i.due_at FROM lts.instance i WHERE i.id = live.id)
  WHERE seq = p_seq AND part = p_part AND state + 0 = ${WAITING} AND due_at = own.end_of_time();
  IF FOUND THEN
    RETURN QUERY SELECT * FROM own.hold_keyed(ARRAY[p_ord], ARRAY[p_seq]);
  END IF;
END $$;
