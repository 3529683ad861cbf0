-- The code of a placement in outcomes: the state of a live row, or 4 if it is held by its key.
CREATE FUNCTION own.placement(p_state int, p_due_at bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS
'SELECT CASE WHEN p_due_at = own.held_by_key() THEN ${HELD_BY_KEY} ELSE p_state END::bigint';
