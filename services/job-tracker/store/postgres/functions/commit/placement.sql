-- Returns the placement of a live row, by its name in outcomes.
CREATE FUNCTION own.placement(p_state int, p_due_at bigint) RETURNS text LANGUAGE sql IMMUTABLE AS $$
  SELECT CASE
    WHEN p_due_at = own.held_by_key() THEN 'heldByKey'
    WHEN p_state = ${BLOCKED} THEN 'blocked'
    WHEN p_state = ${WAITING} THEN 'waiting'
    WHEN p_state = ${READY} THEN 'ready'
    ELSE 'started' END
$$;
