-- The phase of a keyed run. The planner inlines this function, and then finds the expression of the index live_key.
CREATE OR REPLACE FUNCTION lts.key_phase(p_state smallint, p_due_at bigint, p_attempts int) RETURNS int LANGUAGE sql IMMUTABLE AS
'SELECT CASE WHEN p_state >= ${EXECUTING} THEN 4 WHEN p_state = ${READY} THEN 3 WHEN p_due_at = 8640000000000001 THEN 2 WHEN p_attempts > 0 THEN 1 ELSE 0 END';
